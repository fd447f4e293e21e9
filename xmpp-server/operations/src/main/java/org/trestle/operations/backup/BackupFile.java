package org.trestle.operations.backup;

import java.io.DataInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.security.SecureRandom;
import java.util.Arrays;
import org.trestle.runtime.console.ConsoleRequest;
import org.trestle.runtime.console.SecretFileParser;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.Terminal;
import org.trestle.runtime.shell.UnusableFileException;

/**
 * A backup file that has been read completely once, which verifies its integrity, and that can be read again. Its
 * methods block.
 */
final class BackupFile {
    static final String PASSPHRASE_OPTION = "--password-file";

    /** The file name extension of backups. */
    static final String EXTENSION = ".bak";

    private static final String PASSPHRASE_NAME = "passphrase of the backup";

    private final ConsoleRequest request;
    private final String name;
    private final BackupCipher cipher;
    private final String passphrase;
    private final BackupSummary summary;

    private BackupFile(
            ConsoleRequest request, String name, BackupCipher cipher, String passphrase, BackupSummary summary) {
        this.request = request;
        this.name = name;
        this.cipher = cipher;
        this.passphrase = passphrase;
        this.summary = summary;
    }

    /** An operation on an open backup. */
    @FunctionalInterface
    interface Use<T> {
        T read(BackupReader backup) throws IOException, ConsoleException;
    }

    /** Asks for the passphrase and verifies the file that the first argument names. */
    static BackupFile open(ConsoleRequest request) throws ConsoleException, IOException {
        String name = locate(request.terminal(), request.argument(0));
        String passphrase = passphrase(request, name);
        try (InputStream in = request.terminal().open(name)) {
            BackupCipher cipher = BackupCipher.read(new DataInputStream(in), passphrase);
            BackupSummary summary = BackupSummary.of(new BackupReader(in, cipher));
            BackupVersionCheck.check(summary.contents().version(), BackupVersionCheck.CURRENT);
            if (summary.contents().index() == 0 && !summary.contents().caution().isEmpty()) {
                throw new ConsoleException(
                        name + " holds no data: an earlier release wrote it on a node that had started"
                                + " without a quorum and had not loaded its state. Use another backup, or take a new one on that node");
            }
            return new BackupFile(request, name, cipher, passphrase, summary);
        } catch (UnusableFileException unusable) {
            throw refused(name, unusable);
        }
    }

    /** An earlier release may have encrypted the backup with the header of the passphrase's file, and it must still open. */
    private static String passphrase(ConsoleRequest request, String backup) throws ConsoleException, IOException {
        String file = request.option(PASSPHRASE_OPTION);
        if (file == null || request.terminal().suppliedSecret(PASSPHRASE_OPTION) != null) {
            return request.secret(PASSPHRASE_OPTION, PASSPHRASE_NAME, false);
        }
        byte[] content = request.terminal().file(file);
        String source = file.equals("-") ? "standard input" : file;
        String header = SecretFileParser.firstLine(content);
        try {
            SecretFileParser.Reading reading = SecretFileParser.read(content, PASSPHRASE_NAME, source);
            if (reading.secret().equals(header) || !opens(request, backup, header)) {
                return request.acceptWithWarning(reading);
            }
        } catch (ConsoleException refused) {
            if (!opens(request, backup, header)) {
                throw refused;
            }
        }
        request.progress("WARNING: this backup is encrypted with the first line of " + source
                + ", which others may be able to guess; protect the backup like an unencrypted one");
        return header;
    }

    private static boolean opens(ConsoleRequest request, String backup, String passphrase)
            throws ConsoleException, IOException {
        try (InputStream in = request.terminal().open(backup)) {
            BackupCipher.read(new DataInputStream(in), passphrase);
            return true;
        } catch (UnusableFileException unusable) {
            return false;
        }
    }

    /**
     * Returns the name under which the backup file exists: {@code name}, or else {@code name} with {@link #EXTENSION}
     * appended. Operators may omit the extension, as in the legacy console. Called before the operator is asked for the
     * passphrase.
     */
    private static String locate(Terminal terminal, String name) throws ConsoleException, IOException {
        try {
            terminal.open(name).close();
            return name;
        } catch (ConsoleException missing) {
            try {
                terminal.open(name + EXTENSION).close();
                return name + EXTENSION;
            } catch (ConsoleException failure) {
                missing.addSuppressed(failure);
                throw missing;
            }
        }
    }

    private static ConsoleException refused(String name, UnusableFileException cause) {
        return new ConsoleException(name + " cannot be used: " + cause.getMessage() + ". Nothing was changed", cause);
    }

    /** Returns the error for a command that has failed after its first change. */
    static ConsoleException unfinished(String command, ConsoleException cause) {
        return new ConsoleException(
                cause.category(),
                String.valueOf(cause.getMessage()).replace(". Nothing was changed", "") + ". The " + command
                        + " is unfinished; repeat the command to continue it",
                cause);
    }

    BackupSummary summary() {
        return summary;
    }

    /** Returns a cipher for writing another backup file. It uses this file's passphrase, but a new key. */
    BackupCipher newCipher(SecureRandom random) {
        return BackupCipher.of(passphrase, random);
    }

    <T> T read(Use<T> use) throws ConsoleException, IOException {
        try (InputStream in = request.terminal().open(name)) {
            if (!Arrays.equals(in.readNBytes(cipher.header().length), cipher.header())) {
                throw new UnusableFileException("it was replaced while the command was running");
            }
            return use.read(new BackupReader(in, cipher));
        } catch (UnusableFileException unusable) {
            throw refused(name, unusable);
        }
    }
}
