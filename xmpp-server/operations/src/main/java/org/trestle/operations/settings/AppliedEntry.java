package org.trestle.operations.settings;

import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.Tables;

/**
 * The replicated record of what settings files have applied to one entry. Release 1.2.0 and earlier have written none.
 *
 * @param instance tells the entry from a later one of the same name
 * @param managers the file that manages each {@link Statement}, by its hash
 * @param secrets the history of each secret, by field
 */
record AppliedEntry(String name, String instance, Map<Long, String> managers, Map<String, SecretHistory> secrets) {
    static final String TABLE = ".applied-settings";
    static final AppliedEntry NONE = new AppliedEntry("", "", Map.of(), Map.of());

    private static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    static AppliedEntry find(Tables tables, String section, String key) {
        Row row = tables.get(TABLE, section + "/" + key);
        return row == null ? NONE : decode(row);
    }

    static List<AppliedEntry> list(Tables tables, String section) {
        return tables.rows(TABLE, section + "/").stream()
                .map(AppliedEntry::decode)
                .toList();
    }

    /** Returns the write that stores this record, or deletes the row for {@link #NONE}. */
    Change.Op toWrite(String section, String key) {
        boolean delete = equals(NONE);
        return new Change.Op(TABLE, section + "/" + key, delete ? new byte[0] : encode(), delete, Change.ANY);
    }

    boolean has(Statement statement) {
        return managers.containsKey(statement.hash());
    }

    boolean isManagedBy(String file, Statement statement) {
        return file.equals(managers.get(statement.hash()));
    }

    private byte[] encode() {
        Map<String, List<Long>> byManager = new TreeMap<>();
        managers.forEach((hash, manager) ->
                byManager.computeIfAbsent(manager, first -> new ArrayList<>()).add(hash));
        return FORMAT.write(out -> {
            out.writeUTF(name);
            out.writeUTF(instance);
            out.writeInt(byManager.size());
            for (Map.Entry<String, List<Long>> manager : byManager.entrySet()) {
                out.writeUTF(manager.getKey());
                writeHashes(out, manager.getValue());
            }
            out.writeInt(secrets.size());
            for (Map.Entry<String, SecretHistory> secret : secrets.entrySet()) {
                out.writeUTF(secret.getKey());
                secret.getValue().write(out);
            }
        });
    }

    static AppliedEntry decode(Row row) {
        return FORMAT.read(row.value(), in -> {
            AppliedEntry entry = new AppliedEntry(in.readUTF(), in.readUTF(), new HashMap<>(), new HashMap<>());
            for (int left = in.readInt(); left > 0; left--) {
                String manager = in.readUTF();
                readHashes(in).forEach(hash -> entry.managers.put(hash, manager));
            }
            for (int left = in.readInt(); left > 0; left--) {
                entry.secrets.put(in.readUTF(), SecretHistory.read(in));
            }
            return entry;
        });
    }

    static void writeHashes(DataOutputStream out, List<Long> hashes) throws IOException {
        out.writeInt(hashes.size());
        for (long hash : hashes) {
            out.writeLong(hash);
        }
    }

    static List<Long> readHashes(DataInputStream in) throws IOException {
        List<Long> hashes = new ArrayList<>();
        for (int left = in.readInt(); left > 0; left--) {
            hashes.add(in.readLong());
        }
        return hashes;
    }
}
