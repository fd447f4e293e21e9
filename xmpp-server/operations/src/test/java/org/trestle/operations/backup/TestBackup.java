package org.trestle.operations.backup;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import org.trestle.admin.capability.BackupSection;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Row;
import org.trestle.cluster.api.StateOnDisk;
import org.trestle.cluster.api.Tables;
import org.trestle.feature.support.TestCapabilities;
import org.trestle.runtime.shell.ConsoleException;

/** A backup in memory, for tests of other packages. */
public final class TestBackup {
    static final BackupRules RULES = new BackupRules(TestCapabilities.ALL);

    private static final String PASSPHRASE = "correct horse battery";

    private static final BackupManifest CONTENTS = new BackupManifest(
            Instant.EPOCH,
            "0.1.0",
            1,
            "",
            true,
            List.of(new BackupManifest.Member("node1", "10.0.0.1:5290", "10.0.0.1:5222", null)));

    private final byte[] file;

    public TestBackup(Tables tables) throws IOException, ConsoleException {
        this(tables, CONTENTS);
    }

    /** Returns what an earlier release wrote on a node that had started without a quorum. */
    public static TestBackup ofUnloadedNode(Tables tables) throws IOException, ConsoleException {
        return new TestBackup(
                tables,
                new BackupManifest(Instant.EPOCH, "0.1.0", 0, "made without a quorum", true, CONTENTS.members()));
    }

    private TestBackup(Tables tables, BackupManifest contents) throws IOException, ConsoleException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        BackupWriter.write(
                out,
                BackupCipher.of(PASSPHRASE, new SecureRandom()),
                contents,
                RULES,
                List.of(),
                everything(tables),
                List.of());
        file = out.toByteArray();
    }

    /** Selects all data of the current tables for a backup, without the content of files in S3. */
    public static BackupSection.Selection everything(Tables tables) {
        return new BackupSection.Selection(StateOnDisk.of(tables.image()), owner -> true, owner -> false);
    }

    private TestBackup(byte[] file) {
        this.file = file;
    }

    /** Returns a backup as earlier releases wrote it, with temporary rooms and occupants. */
    public static TestBackup withLiveRooms(Tables tables) throws IOException {
        return inFirstFormat(tables, List.of("users", "room-events", "room-occupants", "rooms"));
    }

    static TestBackup inFirstFormat(Tables tables, List<String> names) throws IOException {
        ByteArrayOutputStream file = new ByteArrayOutputStream();
        EncryptingOutputStream encrypted =
                new EncryptingOutputStream(file, BackupCipher.of(PASSPHRASE, new SecureRandom()));
        BackupWriter.FORMAT.write(encrypted, out -> {
            CONTENTS.write(out);
            for (String table : names) {
                out.writeUTF(table);
                for (Row row : tables.rows(table)) {
                    out.writeBoolean(true);
                    out.writeUTF(row.key());
                    VersionedEncoding.bytes(out, row.value());
                }
                out.writeBoolean(false);
            }
            out.writeUTF("");
        });
        encrypted.close();
        return new TestBackup(file.toByteArray());
    }

    /** Returns the file, which claims to be of release 0.1.0. */
    public byte[] file() {
        return file.clone();
    }

    BackupReader open() throws IOException {
        ByteArrayInputStream in = new ByteArrayInputStream(file);
        return new BackupReader(in, BackupCipher.read(new DataInputStream(in), PASSPHRASE));
    }

    /** Runs one round of a rollback, or of a restore if {@code running} is false, and returns the number of writes. */
    public int apply(Tables tables, boolean running) throws IOException, ConsoleException {
        ChunkedTableChange change = new ChunkedTableChange(tables, running, () -> {});
        BackupDiff differences = new BackupDiff(RULES, tables.image(), running, account -> false, change::add);
        differences.find(open());
        if (change.total() > 0) {
            change.commit();
        }
        differences.restoreOccupiedRooms(tables);
        return change.total() + differences.occupiedRooms().size();
    }
}
