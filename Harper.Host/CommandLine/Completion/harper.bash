# shellcheck shell=bash
_harper() {
  local line=${COMP_LINE:0:COMP_POINT} word found
  word=${line##* }
  COMPREPLY=()
  while IFS= read -r found; do
    [[ $found == *= ]] && compopt -o nospace 2>/dev/null
    # Bash replaces only what follows the equals sign.
    [[ $word == *=* && $COMP_WORDBREAKS == *=* ]] && found=${found#*=}
    COMPREPLY+=("$found")
  done < <("${1/#\~/$HOME}" complete "$line" 2>/dev/null)
}
complete -o default -F _harper harper
