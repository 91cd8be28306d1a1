package sessioncluster.probe;

import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.Properties;

/**
 * Prints a database's applied migrations for history.py, using the app's JDBC driver. The two arguments name the
 * history tables of Flyway and Liquibase.
 */
public class History {

    public static void main(String[] tables) throws SQLException {
        Properties login = new Properties();
        for (String name : new String[] {"user", "password"}) {
            if (!System.getenv(name).isEmpty()) {
                login.put(name, System.getenv(name));
            }
        }
        try (Connection database = DriverManager.getConnection(System.getenv("url"), login)) {
            String quote = database.getMetaData().getIdentifierQuoteString();
            ResultSet found = database.getMetaData().getTables(database.getCatalog(), null, "%", null);
            while (found.next()) {
                String schema = found.getString("TABLE_SCHEM"), name = found.getString("TABLE_NAME");
                String table = (schema == null ? "" : quote + schema + quote + ".") + quote + name + quote;
                if (name.equalsIgnoreCase(tables[0])) {
                    print(database, table, "script");
                } else if (name.equalsIgnoreCase(tables[1])) {
                    print(database, table, "filename", "id", "author");
                }
            }
        }
    }

    private static void print(Connection database, String table, String... columns) throws SQLException {
        ResultSet rows = database.createStatement().executeQuery("select * from " + table);
        while (rows.next()) {
            System.out.print("\napplied");
            for (String column : columns) {
                System.out.print("\t" + rows.getString(column));
            }
            System.out.println();
        }
    }
}
