# The later pages of Active Record: further migrations, their reversal, and loading the schema. PGHOST and its kin name the server.
require "active_record"

ActiveRecord::Base.establish_connection(adapter: "postgresql", database: ENV["PGDATABASE"])
ActiveRecord::Migration.verbose = false
db = ActiveRecord::Base.connection
class Book < ActiveRecord::Base; end

class More < ActiveRecord::Migration[6.1]
  def change
    create_table(:authors, id: :uuid, comment: "who") { |t| t.string :name; t.interval :rest; t.inet :seen_from; t.binary :photo }
    create_join_table :authors, :books
    add_reference :books, :owner, polymorphic: true
    add_reference :books, :author, type: :uuid, foreign_key: { on_delete: :nullify, validate: false }
    change_column_null :books, :title, false, "none"
    change_column_default :books, :pages, from: nil, to: 0
    change_column_comment :books, :pages, from: nil, to: "how many"
    add_check_constraint :books, "pages >= 0", name: "some_pages"
    up_only { add_index :books, "lower(title)", unique: true, name: "by_title", where: "pages > 0" }
    add_index :books, %i[pages title], order: { pages: :desc }
    add_timestamps :books, default: -> { "CURRENT_TIMESTAMP" }
  end
end

schema = nil
[
  -> { db.create_table(:books) { |t| t.string :title; t.string :pages; t.jsonb :more, default: {} } && nil },
  -> { Book.insert_all([{ title: nil, pages: "1" }, { title: "Tea", pages: "2" }]).rows },
  -> { db.change_column(:books, :pages, :integer, using: "pages::integer") && nil },
  -> { db.transaction { More.migrate(:up) } && Book.reset_column_information && nil },
  -> { db.validate_foreign_key(:books, :authors) && nil },
  -> { db.rename_index(:books, "by_title", "by_name") && db.rename_index(:books, "by_name", "by_title") && nil },
  -> { Book.upsert_all([{ id: 1, title: "Cup" }]).rows },
  -> { Book.where("more @> ?", "{}").in_batches(of: 1).sum { |some| some.update_all("pages = pages + 1") } },
  -> { [Book.group(:title).order(:title).average(:pages), Book.distinct.count(:pages), Book.lock("FOR UPDATE SKIP LOCKED").order(:id).ids] },
  -> { db.disable_referential_integrity { db.execute("DELETE FROM authors") } && nil },
  -> { db.insert_fixtures_set({ "books" => [{ "id" => 7, "title" => "Pot" }] }, ["books"]) && nil },
  -> { db.reset_pk_sequence!("books") && Book.create!(title: "Lid").id },
  -> { (schema = ActiveRecord::SchemaDumper.dump(db, StringIO.new).string).lines.grep_v(/extension/).grep(/\S/).join },
  -> { db.transaction { More.migrate(:down) } && db.tables.sort },
  -> { eval(schema) && db.tables.sort },
  -> { db.truncate_tables(*db.tables) && nil },
  -> { db.create_schema("tenant") && (db.schema_search_path = "tenant") && eval(schema) && [db.tables.sort, db.schema_names, db.indexes(:books).map(&:name)] },
  -> { db.drop_schema("tenant") && db.schema_exists?("tenant") },
].each_with_index do |step, place|
  puts "#{place} #{step.call}"
rescue StandardError => error
  puts "#{place} failed: #{error.message}"
end
puts "done"
