#compdef harper
_harper() {
  local -a found
  found=(${(f)"$(${~words[1]} complete "${words[1,CURRENT-1]} $PREFIX" 2>/dev/null)"})
  (( $#found )) || { _files; return }
  compadd -S '' -- ${(M)found:#*=}
  compadd -- ${found:#*=}
}
if [[ $funcstack[1] == _harper ]]; then _harper; else compdef _harper harper; fi
