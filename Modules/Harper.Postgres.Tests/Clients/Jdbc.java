import java.sql.*;

/** Lists, reads and writes with JDBC. PGHOST and its kin name the server. */
public class Jdbc {
    public static void main(String[] arguments) throws SQLException {
        var env = System.getenv();
        var url = "jdbc:postgresql://" + env.get("PGHOST") + ":" + env.get("PGPORT") + "/" + env.get("PGDATABASE");
        try (var db = DriverManager.getConnection(url, env.get("PGUSER"), env.get("PGPASSWORD"))) {
            var meta = db.getMetaData();
            print(meta.getSchemas(null, "data"));
            print(meta.getTables(null, "data", "dog", new String[] { "TABLE" }));
            print(meta.getColumns(null, "data", "dog", "%"));
            print(meta.getPrimaryKeys(null, "data", "dog"));
            print(meta.getImportedKeys(null, "data", "dog"));
            print(meta.getFunctions(null, "data", "%"));
            for (var indexes = meta.getIndexInfo(null, "data", "dog", false, true); indexes.next();)
                System.out.println(indexes.getString("INDEX_NAME") + " " + indexes.getString("COLUMN_NAME") + " " + indexes.getString("ASC_OR_DESC"));
            System.out.println(meta.getCatalogs().next() + " " + meta.getTypeInfo().next() + " " + (meta.getSQLKeywords() != null));
            System.out.println(db.getTransactionIsolation() + " " + db.getSchema() + " " + db.isValid(30) + " " + meta.getMaxColumnNameLength());
            // From the sixth run on, the driver asks for binary values.
            var read = db.prepareStatement("SELECT * FROM dog WHERE id = ? OR name = ? ORDER BY id");
            for (var id = 1; id < 9; id++) {
                read.setInt(1, id);
                read.setString(2, "nobody");
                print(read.executeQuery());
            }
            var columns = read.getMetaData();
            for (var place = 1; place <= columns.getColumnCount(); place++)
                System.out.println(columns.getColumnTypeName(place) + " " + columns.isNullable(place) + " " + columns.getTableName(place));
            db.setAutoCommit(false);
            var write = db.prepareStatement("INSERT INTO dog (id, weight, born, good) VALUES (?, ?, ?, ?)", Statement.RETURN_GENERATED_KEYS);
            for (var id = 901; id < 910; id++) {
                write.setLong(1, id);
                write.setBigDecimal(2, new java.math.BigDecimal("1.25"));
                write.setTimestamp(3, new Timestamp(1578218400250L));
                write.setBoolean(4, true);
                write.addBatch();
            }
            System.out.println(java.util.Arrays.toString(write.executeBatch()));
            db.commit();
            var pages = db.createStatement();
            pages.setFetchSize(2);
            print(pages.executeQuery("SELECT * FROM dog WHERE id > 900 ORDER BY id"));
            System.out.println(pages.executeUpdate("DELETE FROM dog WHERE id > 900"));
            db.commit();
        }
    }

    private static void print(ResultSet rows) throws SQLException {
        while (rows.next()) {
            for (var place = 1; place <= rows.getMetaData().getColumnCount(); place++)
                System.out.print(rows.getObject(place) + "|");
            System.out.println();
        }
    }
}
