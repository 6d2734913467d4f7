rest: true
graphqlSchema:
  files: '*.graphql'
dotnetResource:
  files: bin/Application.dll
static:
  files: web/**
