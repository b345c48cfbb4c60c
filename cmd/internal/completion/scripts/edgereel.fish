# fish completion for edgereel. In config.fish: edgereel completion fish | source
function __edgereel_complete
    set -l words (commandline -opc)
    set -l binary (string replace -r '^~/' $HOME/ -- $words[1])
    set -e words[1]
    set -l current (commandline -ct)
    set -l flag (string match -r -- '^--[^=]+=' "$current")
    set -l value (string replace -r -- '^--[^=]+=' '' "$current")

    set -l response ($binary __complete $words "$current" 2>/dev/null)
    switch "$response[1]"
        case files
            # fish completes file names for a command that it does not know.
            set response (complete -C "__edgereel_file $value")
        case directories
            set response (__fish_complete_directories "$value")
        case '*'
            set -e response[1]
    end
    string join \n -- "$flag"$response
end
complete -c edgereel -f -a '(__edgereel_complete)'
