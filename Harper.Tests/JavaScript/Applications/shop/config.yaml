rest: true
loadEnv:
  files: shop.env
graphqlSchema:
  files: schema.graphql
jsResource:
  files: resources.js
