package org.trestle.node.backup;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.IOException;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import org.trestle.cluster.api.Tables;
import org.trestle.node.shell.ConsoleException;

/** A backup in memory, for tests of other packages. */
public final class TestBackup {
    private static final String PASSPHRASE = "correct horse battery";

    private final byte[] file;

    public TestBackup(Tables tables) throws IOException {
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        Contents contents = new Contents(Instant.EPOCH, "0.1.0", 1, "", true, List.of());
        BackupWriter.write(out, Seal.of(PASSPHRASE, new SecureRandom()), contents, tables.image());
        file = out.toByteArray();
    }

    /** Runs one round of a rollback, or of a restore if {@code running} is false, and returns the number of writes. */
    public int apply(Tables tables, boolean running) throws IOException, ConsoleException {
        ByteArrayInputStream in = new ByteArrayInputStream(file);
        LargeChange change = new LargeChange(tables, running, () -> {});
        Differences differences = new Differences(tables.image(), running, account -> false, change::add);
        differences.find(new BackupReader(in, Seal.read(new DataInputStream(in), PASSPHRASE)));
        if (change.total() > 0) {
            change.commit();
        }
        differences.restoreOccupiedRooms(tables);
        return change.total() + differences.occupiedRooms().size();
    }
}
