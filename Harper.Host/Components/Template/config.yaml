# The parts of this application. After an edit, restart_service with "service": "http" loads it anew.
rest: true
graphqlSchema:
  files: '*.graphql'
jsResource:
  files: resources.js
