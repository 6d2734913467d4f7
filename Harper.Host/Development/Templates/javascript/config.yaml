rest: true
graphqlSchema:
  files: '*.graphql'
jsResource:
  files: resources.js
static:
  files: web/**
