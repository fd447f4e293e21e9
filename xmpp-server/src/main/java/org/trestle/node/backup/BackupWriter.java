package org.trestle.node.backup;

import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import org.trestle.cluster.api.ByteFormat;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.TablesImage;
import org.trestle.xmpp.feature.muc.maintenance.RoomBackup;

/** Writes a backup row by row, holding at most one block in memory. */
final class BackupWriter {
    static final ByteFormat FORMAT = new ByteFormat(1);

    private BackupWriter() {}

    static void write(OutputStream to, BackupCipher cipher, BackupManifest contents, TablesImage tables)
            throws IOException {
        EncryptingOutputStream encrypted = new EncryptingOutputStream(to, cipher);
        FORMAT.write(new BufferedOutputStream(encrypted, BackupCipher.BLOCK_BYTES), out -> {
            contents.write(out);
            for (String table : order(tables)) {
                rows(
                        out,
                        table,
                        RoomBackup.isRoomTable(table) ? RoomBackup.rowsToSave(tables, table) : tables.rows(table));
            }
            out.writeUTF("");
        });
        encrypted.close();
    }

    private static List<String> order(TablesImage tables) {
        List<String> names = new ArrayList<>(
                tables.names().stream().filter(BackupTables::isSaved).toList());
        names.remove(BackupTables.ACCOUNTS);
        names.add(
                0,
                BackupTables.ACCOUNTS); // The accounts table comes first even if it is empty, because it determines the
        // owners of other rows.
        return names;
    }

    private static void rows(DataOutputStream out, String table, Iterator<Row> rows) throws IOException {
        out.writeUTF(table);
        while (rows.hasNext()) {
            Row row = rows.next();
            out.writeBoolean(true);
            out.writeUTF(row.key());
            ByteFormat.bytes(out, row.value());
        }
        out.writeBoolean(false);
    }
}
