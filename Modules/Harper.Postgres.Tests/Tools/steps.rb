# The first steps with Active Record. PGHOST and its kin name the server, and the current folder is empty.
require "active_record"

ActiveRecord::Base.establish_connection(adapter: "postgresql", database: ENV["PGDATABASE"])
ActiveRecord::Migration.verbose = false
Dir.mkdir("migrate")
File.write("migrate/1_create_shop.rb", <<~END)
  class CreateShop < ActiveRecord::Migration[6.1]
    def change
      create_table(:authors) { |t| t.string :name, null: false, index: { unique: true }; t.timestamps }
      create_table(:books) { |t| t.references :author, foreign_key: true; t.string :name; t.decimal :price, precision: 8, scale: 2, default: 0 }
      add_column :books, :tags, :text, array: true, default: []
      rename_column :books, :name, :title
      rename_table :books, :novels
    end
  end
END
migrations = ActiveRecord::MigrationContext.new("migrate", ActiveRecord::SchemaMigration)
migrations.migrate

class Author < ActiveRecord::Base
  has_many :novels, dependent: :destroy
end

class Novel < ActiveRecord::Base
end

author = Author.create!(name: "ann")
author.with_lock { author.novels.create!(title: "Tea", price: "9.99", tags: ["new"]) }
p Author.joins(:novels).where(created_at: author.created_at).pluck(:name, :price, :tags)
p Author.create_or_find_by!(name: "ann").id
puts ActiveRecord::SchemaDumper.dump(ActiveRecord::Base.connection, StringIO.new).string.lines.grep_v(/extension/).grep(/\S/)
author.destroy!
migrations.rollback
puts "done"
