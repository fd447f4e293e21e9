package org.trestle.store.replica;

import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.Properties;
import org.sqlite.JDBC;

/** Damages the SQLite file of a node. Each method stops the node, and starts it again without its log. */
public final class StoreFileEditor {

    static final int PAGE_BYTES = 4_096;

    /** Changes a closed file. */
    interface Edit {
        void apply(Path file) throws Exception;
    }

    private StoreFileEditor() {}

    static void edit(StoreCluster.Member node, Edit edit) throws Exception {
        node.stop();
        edit.apply(node.file());
        node.startFromSnapshotOf(node);
    }

    /** Runs SQL on the file, which leaves its pages and checksums valid. */
    public static void execute(StoreCluster.Member node, String sql) throws Exception {
        edit(node, file -> {
            try (Connection connection = connect(file);
                    Statement statement = connection.createStatement()) {
                statement.executeUpdate(sql);
            }
        });
    }

    /** Lowers the number of cells in the first leaf of a table or index by one, which silently hides a row. */
    public static void loseRow(StoreCluster.Member node, String tree) throws Exception {
        edit(node, file -> {
            int page;
            try (Connection connection = connect(file);
                    Statement statement = connection.createStatement();
                    ResultSet row =
                            statement.executeQuery("SELECT rootpage FROM sqlite_master WHERE name = '" + tree + "'")) {
                page = row.getInt(1);
            }
            ByteBuffer content = ByteBuffer.wrap(Files.readAllBytes(file));
            int start = (page - 1) * PAGE_BYTES;
            // Bit 3 of a page's type marks a leaf. The first cell of an interior page begins with its left child.
            while ((content.get(start) & 8) == 0) {
                start = (content.getInt(start + content.getShort(start + 12)) - 1) * PAGE_BYTES;
            }
            content.putShort(start + 3, (short) (content.getShort(start + 3) - 1));
            Files.write(file, content.array());
        });
    }

    private static Connection connect(Path file) throws SQLException {
        return JDBC.createConnection(JDBC.PREFIX + file.toUri().toASCIIString(), new Properties());
    }
}
