package org.trestle.operations.diagnostics.alarms.notify;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import javax.net.ssl.SSLContext;
import org.jspecify.annotations.Nullable;
import org.trestle.net.RemoteServerTrustManager;
import org.trestle.net.outbound.OutboundHttpDefaults;
import org.trestle.runtime.console.SecretFileParser;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.pki.PkiFile;
import org.trestle.runtime.shell.ConsoleException;

/**
 * Reads the files named by the {@code trestle.alarms} options. They are read for each notification, so changes take
 * effect immediately.
 */
final class NotificationCredentialFiles {
    private NotificationCredentialFiles() {}

    /** An ambiguous file must not silence the alarms, so its secret is used, and the node raises an alarm about it. */
    static String secret(Path file, String subject) throws IOException {
        return reading(file, subject).secret();
    }

    static SecretFileParser.Reading reading(Path file, String subject) throws IOException {
        try {
            return SecretFileParser.read(read(file), subject, file.toString());
        } catch (ConsoleException unusable) {
            throw new IOException(unusable.getMessage(), unusable);
        }
    }

    /**
     * Creates the TLS context that verifies the mail or webhook server.
     *
     * @param file the CA certificates, or null for the host's trust store
     */
    static SSLContext trust(@Nullable Path file, String option) throws IOException {
        String remedy = "put the certificate of that certificate authority in a file and set " + option;
        if (file == null) {
            return OutboundHttpDefaults.trust(null, remedy);
        }
        try {
            return RemoteServerTrustManager.context(
                    new PkiFile(file.toString(), read(file)).certificatesAsPem(), remedy);
        } catch (PkiException unusable) {
            throw new IOException(unusable.getMessage(), unusable);
        }
    }

    private static byte[] read(Path file) throws IOException {
        // Opening a named pipe would block the start of the node.
        if (Files.exists(file) && !Files.isRegularFile(file)) {
            throw new IOException(file + " is not a regular file");
        }
        try {
            return Files.readAllBytes(file);
        } catch (NoSuchFileException missing) {
            throw new IOException("there is no file " + file, missing);
        } catch (AccessDeniedException denied) {
            throw new IOException("the user " + System.getProperty("user.name") + " may not read " + file, denied);
        }
    }
}
