package org.trestle.operations.cluster;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.text.Normalizer;
import org.trestle.base.text.TextDecoder;
import org.trestle.cluster.formation.ConfiguredPeers;
import org.trestle.cluster.pki.ClusterSecret;
import org.trestle.runtime.console.ConfiguredSecret;
import org.trestle.runtime.console.SecretFileParser;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The file that {@code trestle.cluster.secret-file} names. All of its lines count, because the first line of a key file is
 * no secret. The encoding, whitespace and comment lines do not count, because editors and deployment tools change them.
 * A file that is not text counts byte by byte.
 */
public record ClusterSecretFile(Path path) implements ConfiguredPeers.SecretSource {
    /** A host that answers at a peer's address can test guesses offline, so a short secret is not safe. */
    private static final int MIN_LENGTH = 16;

    private static final int MAX_BYTES = 64 << 10;
    private static final String REMEDY = ". Create it with \"openssl rand -hex 32\", and give every node the same file";

    /** The name of the option. */
    public static final String OPTION = "trestle.cluster.secret-file";

    /** Accepts an ambiguous file, because the cluster may already depend on it. */
    @Override
    public ClusterSecret read() throws IOException {
        byte[] bytes = readBytes();
        String text = parse(bytes).secret();
        return new ClusterSecret(
                TextDecoder.isFullyDecoded(text)
                        ? Normalizer.normalize(text, Normalizer.Form.NFC).getBytes(StandardCharsets.UTF_8)
                        : bytes);
    }

    @Override
    public void checkForNewCluster() throws IOException {
        String objection = parse(readBytes()).objection();
        if (objection != null) {
            throw new IOException(objection + REMEDY);
        }
    }

    public ConfiguredSecret asConfiguredSecret() {
        return new ConfiguredSecret(
                OPTION, "no machine can join through this node by itself", () -> parse(readBytes()));
    }

    private SecretFileParser.Reading parse(byte[] bytes) throws IOException {
        if (bytes.length > MAX_BYTES) {
            throw invalid("is larger than " + (MAX_BYTES >> 10) + " KiB" + REMEDY);
        }
        SecretFileParser.Reading reading;
        try {
            reading = SecretFileParser.key(bytes, "secret", name());
        } catch (ConsoleException refused) {
            throw new IOException(refused.getMessage() + REMEDY, refused);
        }
        String text = reading.secret();
        if ((TextDecoder.isFullyDecoded(text) ? text.length() : bytes.length) < MIN_LENGTH) {
            throw invalid("has fewer than " + MIN_LENGTH + " characters" + REMEDY);
        }
        return reading;
    }

    private byte[] readBytes() throws IOException {
        // Opening a named pipe would block the thread that the membership procedures need.
        if (Files.exists(path) && !Files.isRegularFile(path)) {
            throw invalid("is not a regular file" + REMEDY);
        }
        try (InputStream in = Files.newInputStream(path)) {
            return in.readNBytes(MAX_BYTES + 1);
        } catch (NoSuchFileException missing) {
            throw invalid("does not exist" + REMEDY);
        } catch (AccessDeniedException denied) {
            throw invalid(
                    "is not readable for the user " + System.getProperty("user.name") + ". Change its owner or group");
        }
    }

    private IOException invalid(String problem) {
        return new IOException(name() + " " + problem);
    }

    private String name() {
        return path + " (" + OPTION + ")";
    }
}
