complete --command harper --no-files --arguments '(harper complete (commandline --current-process --cut-at-cursor) 2>/dev/null)'
complete --command harper --force-files --condition '__fish_seen_subcommand_from backup restore check'
