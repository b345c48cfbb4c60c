# bash completion for edgereel. In ~/.bashrc: eval "$(edgereel completion bash)"
_edgereel() {
	local rest=${COMP_LINE:0:COMP_POINT} words=() word space kind i
	# Bash splits words at "=", ":" and "@". Join the parts again.
	for ((i = 0; i <= COMP_CWORD; i++)); do
		space=${rest%%[![:space:]]*}
		rest=${rest:${#space}}
		word=${rest:0:${#COMP_WORDS[i]}}
		rest=${rest:${#word}}
		if [[ $i == 0 || -n $space ]]; then
			words+=("$word")
		else
			words[${#words[@]} - 1]+=$word
		fi
	done

	COMPREPLY=()
	{
		read -r kind
		while IFS=$'\t' read -r word _; do COMPREPLY+=("$word"); done
	} < <("${1/#\~\//$HOME/}" __complete "${words[@]:1}" 2>/dev/null)

	# Bash 3 has no compopt, and falls back to file names whenever nothing matches.
	case $kind in
	words) compopt +o default 2>/dev/null ;;
	directories) compopt +o default -o dirnames 2>/dev/null ;;
	esac
	return 0
}
complete -o default -F _edgereel edgereel
