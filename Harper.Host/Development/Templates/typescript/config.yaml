rest: true
graphqlSchema:
  files: '*.graphql'
jsResource:
  files: resources.ts
static:
  files: web/**
