# The role of all who sign up. The rules in schema.graphql narrow it to their own rows.
person:
  data:
    # No delete: the team's tasks and members would stay behind, where nobody can see or remove them.
    Team: { read: true, insert: true, update: true }
    Member: { read: true, insert: true, delete: true }
    Task: { read: true, insert: true, update: true, delete: true }
