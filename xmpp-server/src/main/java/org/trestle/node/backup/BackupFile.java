package org.trestle.node.backup;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.security.SecureRandom;
import java.util.Arrays;
import org.trestle.node.console.Request;
import org.trestle.node.shell.ConsoleException;
import org.trestle.node.shell.Terminal;
import org.trestle.node.shell.UnusableFileException;

/**
 * A backup file that has been read completely once, which verifies its integrity, and that can be read again. Its
 * methods block.
 */
final class BackupFile {
    static final String PASSPHRASE = "--password-file";

    /** The file name extension of backups. */
    static final String ENDING = ".bak";

    private final Request request;
    private final String name;
    private final Seal seal;
    private final String passphrase;
    private final Summary summary;

    private BackupFile(Request request, String name, Seal seal, String passphrase, Summary summary) {
        this.request = request;
        this.name = name;
        this.seal = seal;
        this.passphrase = passphrase;
        this.summary = summary;
    }

    /** An operation on an open backup. */
    @FunctionalInterface
    interface Use<T> {
        T read(BackupReader backup) throws IOException, ConsoleException;
    }

    /** Asks for the passphrase and verifies the file that the first argument names. */
    static BackupFile open(Request request) throws ConsoleException, IOException {
        String name = found(request.terminal(), request.argument(0));
        String passphrase = request.secret(PASSPHRASE, "passphrase of the backup", false);
        try (InputStream in = request.terminal().open(name)) {
            Seal seal = Seal.read(new DataInputStream(in), passphrase);
            Summary summary = Summary.of(new BackupReader(in, seal));
            Versions.check(summary.contents().version(), Versions.OWN);
            return new BackupFile(request, name, seal, passphrase, summary);
        } catch (UnusableFileException unusable) {
            throw refused(name, unusable);
        }
    }

    /**
     * Locates the file before the passphrase is requested. The extension is optional, as in the older product's
     * console.
     */
    private static String found(Terminal terminal, String name) throws ConsoleException, IOException {
        try {
            terminal.open(name).close();
            return name;
        } catch (ConsoleException missing) {
            try {
                terminal.open(name + ENDING).close();
                return name + ENDING;
            } catch (ConsoleException also) {
                missing.addSuppressed(also);
                throw missing;
            }
        }
    }

    private static ConsoleException refused(String name, UnusableFileException why) {
        return new ConsoleException(name + " cannot be used: " + why.getMessage() + ". Nothing was changed", why);
    }

    Summary summary() {
        return summary;
    }

    /** Returns a cipher for another file, with the same passphrase but a new key. */
    Seal another(SecureRandom random) {
        return Seal.of(passphrase, random);
    }

    <T> T read(Use<T> use) throws ConsoleException, IOException {
        try (InputStream in = request.terminal().open(name)) {
            if (!Arrays.equals(in.readNBytes(seal.header().length), seal.header())) {
                throw new UnusableFileException("it was replaced while the command was running");
            }
            return use.read(new BackupReader(in, seal));
        } catch (UnusableFileException unusable) {
            throw refused(name, unusable);
        }
    }
}
