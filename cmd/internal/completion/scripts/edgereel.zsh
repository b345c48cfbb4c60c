#compdef edgereel
# zsh completion for edgereel. In ~/.zshrc, after compinit: eval "$(edgereel completion zsh)"
_edgereel() {
	local -a response candidates
	response=("${(@f)$(${~words[1]} __complete "${(@Q)words[2,CURRENT-1]}" "$PREFIX" 2>/dev/null)}")
	compset -P 1 '--*='
	case $response[1] in
	files) _files ;;
	directories) _files -/ ;;
	*)
		candidates=(${${response[2,-1]}/$'\t'/:})
		_describe edgereel candidates
		;;
	esac
}

# The first branch runs if this file is installed as _edgereel in $fpath.
if [[ $funcstack[1] == _edgereel ]]; then
	_edgereel "$@"
else
	compdef _edgereel edgereel
fi
