// Stands in for preact/hooks, so that a page's verdict can be read without a browser.
const slots = [];
let next = 0;

export function useState(first) {
  const i = next++;
  if (!(i in slots)) slots[i] = first;
  return [slots[i], (value) => slots.splice(i, 1, value)];
}

export function useEffect(effect) {
  const [ran, setRan] = useState(false);
  setRan(true);
  if (!ran) effect();
}

export const useRef = () => ({});

export const useContext = () => ({});

function textOf(node) {
  if (Array.isArray(node)) return node.map(textOf).join("");
  if (!node?.props) return node === 0 ? "0" : node || "";
  if (typeof node.type === "function" && !node.type.Provider) return textOf(node.type(node.props));
  return (node.props.class?.startsWith("state ") ? `[${node.props.class.slice(6)}]` : "") + textOf(node.props.children);
}

/** A component's text, with each tone in brackets. */
export function draw(type, props) {
  next = 0;
  return textOf({ type, props });
}
