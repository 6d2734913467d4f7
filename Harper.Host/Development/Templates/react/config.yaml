rest: true
graphqlSchema:
  files: '*.graphql'
roles:
  files: roles.yaml
static:
  files: dist/**
