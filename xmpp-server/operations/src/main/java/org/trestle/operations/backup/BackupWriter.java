package org.trestle.operations.backup;

import java.io.BufferedOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;
import java.util.zip.Deflater;
import java.util.zip.DeflaterOutputStream;
import org.trestle.admin.capability.BackupSection;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.TablesSnapshot;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Writes a backup row by row, holding at most one block in memory.
 *
 * <p>The first byte is the format version. From version 3 on, everything after it is one zlib stream (RFC 1950). From
 * version 4 on, the name of each table is followed by a flag that says whether its rows have their versions.
 *
 * <p>The members and the tables come first. From version 2 on, three sections follow. {@code storedRecords} has the profiles, and then the
 * archived messages with their IDs, once for each archive. {@code uploadedFiles} has each file in pieces of 512 KiB, which start again if a
 * copy was damaged, and end early if none was intact; an empty piece marks a deleted file. {@code missingItems} has one line for each
 * unreadable file.
 */
final class BackupWriter {
    /** The format of old backups, which have no sections. It is only read. */
    static final VersionedEncoding FORMAT = new VersionedEncoding(1);

    /** The format of uncompressed backups. It is only read. */
    static final VersionedEncoding FORMAT_WITH_SECTIONS = new VersionedEncoding(2);

    /** The format of backups that lack the order of rows. It is only read. */
    static final VersionedEncoding COMPRESSED_FORMAT = new VersionedEncoding(3);

    static final VersionedEncoding FORMAT_WITH_VERSIONS = new VersionedEncoding(4);

    /** The name of the last section, whose entries describe the items that the backup lacks. It is absent if there are none. */
    static final String MISSING_ITEMS = "missingItems";

    private BackupWriter() {}

    /**
     * Writes a backup, and returns its summary.
     *
     * @param absent the items that the cluster is known to lack, which the backup lists as missing
     */
    static BackupSummary write(
            OutputStream to,
            BackupCipher cipher,
            BackupManifest contents,
            BackupRules rules,
            List<BackupSection> sections,
            BackupSection.Selection selection,
            List<String> absent)
            throws IOException, ConsoleException {
        EncryptingOutputStream encrypted = new EncryptingOutputStream(to, cipher);
        encrypted.write(FORMAT_WITH_VERSIONS.version());
        try (Deflater deflater = new Deflater(Deflater.BEST_SPEED)) {
            DataOutputStream out = new DataOutputStream(new BufferedOutputStream(
                    new DeflaterOutputStream(encrypted, deflater, BackupCipher.BLOCK_BYTES), BackupCipher.BLOCK_BYTES));
            BackupSummary summary = writeContent(out, deflater, contents, rules, sections, selection, absent);
            // Closing writes the last block, which marks the file as complete. It must not happen after a failure.
            out.close();
            return summary;
        }
    }

    private static BackupSummary writeContent(
            DataOutputStream out,
            Deflater deflater,
            BackupManifest contents,
            BackupRules rules,
            List<BackupSection> sections,
            BackupSection.Selection selection,
            List<String> absent)
            throws IOException, ConsoleException {
        TablesSnapshot tables = selection.tables();
        contents.write(out);
        for (String table : order(tables)) {
            rows(out, table, rules.orders().containsKey(table), rules.rowsToSave(tables, table));
        }
        out.writeUTF("");
        Map<String, Long> items = new TreeMap<>();
        List<String> missing = new ArrayList<>(absent);
        for (String table : BackupTables.withoutOwner(tables.catalog(), tables.names())) {
            missing.add("the table \"" + table
                    + "\", which this node does not know; make the backup on a node with the newest version");
        }
        for (BackupSection section : sections) {
            out.writeUTF(section.name());
            out.flush();
            deflater.setLevel(section.isCompressible() ? Deflater.BEST_SPEED : Deflater.NO_COMPRESSION);
            items.put(section.name(), 0L);
            missing.addAll(section.save(selection, entry -> {
                // The owner is checked after its data was read, because its name may have passed to another account.
                if (selection.isSaved().test(entry.owner())) {
                    write(out, entry);
                    items.merge(section.name(), (long) entry.items(), Long::sum);
                }
            }));
            out.writeBoolean(false);
        }
        if (!missing.isEmpty()) {
            out.writeUTF(MISSING_ITEMS);
            for (String item : missing) {
                write(out, new BackupSection.Entry("", 1, item.getBytes(StandardCharsets.UTF_8)));
            }
            out.writeBoolean(false);
        }
        out.writeUTF("");
        return BackupSummary.of(contents, tables, items, missing);
    }

    private static void write(DataOutputStream out, BackupSection.Entry entry) throws IOException {
        out.writeBoolean(true);
        out.writeUTF(entry.owner());
        out.writeInt(entry.items());
        VersionedEncoding.bytes(out, entry.content());
    }

    private static List<String> order(TablesSnapshot tables) {
        List<String> names = new ArrayList<>(tables.names().stream()
                .filter(table -> BackupTables.isSaved(tables.catalog(), table))
                .toList());
        // The accounts come first even if there are none, because they determine the owners of other rows. The pools
        // precede their addresses, which a node would otherwise delete during a long restore.
        List<String> first = Stream.concat(
                        Stream.of(BackupTables.ACCOUNTS),
                        Stream.of(PoolBackup.POOLS, PoolBackup.CALL_BRIDGES).filter(names::contains))
                .toList();
        names.removeAll(first);
        names.addAll(0, first);
        return names;
    }

    private static void rows(DataOutputStream out, String table, boolean hasVersions, Iterator<Row> rows)
            throws IOException {
        out.writeUTF(table);
        out.writeBoolean(hasVersions);
        while (rows.hasNext()) {
            Row row = rows.next();
            out.writeBoolean(true);
            out.writeUTF(row.key());
            VersionedEncoding.bytes(out, row.value());
            if (hasVersions) {
                out.writeLong(row.version());
            }
        }
        out.writeBoolean(false);
    }
}
