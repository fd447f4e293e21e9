package org.trestle.operations.options;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.trestle.base.address.IpNetwork;
import org.trestle.base.crypto.Digests;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.OptionScope;
import org.trestle.runtime.config.Options;
import org.trestle.runtime.console.SecretFileParser;
import org.trestle.runtime.shell.ConsoleException;

/**
 * One node's value of an option on which the nodes should agree. It contains no secret.
 *
 * @param digest is equal for equivalent values. It may be derived from a secret, so it is never shown
 * @param shown the value in the syntax of the configuration file; empty if it may contain a secret
 */
record SharedOption(String name, String digest, Source source, String shown) {
    private static final int MAX_FILE_BYTES = 4 << 20;
    private static final int DIGEST_LENGTH = 16;

    /** Keeps the reply of a node small. A longer value is treated like a secret. */
    private static final int MAX_SHOWN_LENGTH = 2000;

    /** The only shared list whose order has a meaning. */
    private static final String ORDERED_LIST = "trestle.clients.certificate-names";

    /** Where a value comes from. If nodes disagree, the value whose source is listed first is proposed. */
    enum Source {
        CONFIGURED,
        UNREADABLE_FILE,
        DEFAULT
    }

    /** Returns the shared options of a node. It blocks, because it reads the files that they name. */
    static List<SharedOption> allOf(Options options, boolean isWitness) {
        return options.names().stream()
                .filter(name -> scope(name).isShared() && (!isWitness || OptionScope.concernsWitness(name)))
                .map(name -> of(options, name))
                .toList();
    }

    private static OptionScope scope(String name) {
        return OptionScope.of(name).orElse(OptionScope.PER_NODE);
    }

    OptionScope scope() {
        return scope(name);
    }

    boolean namesFile() {
        return source != Source.DEFAULT
                && (scope() == OptionScope.EQUAL_CERTIFICATES || scope() == OptionScope.EQUAL_SECRET);
    }

    private static SharedOption of(Options options, String name) {
        List<String> items = options.canonical(name);
        Source source = options.isDefault(name) ? Source.DEFAULT : Source.CONFIGURED;
        String shown = options.shown(name)
                .filter(text -> text.length() <= MAX_SHOWN_LENGTH)
                .orElse("");
        String value;
        if (items.isEmpty()) {
            value = "";
        } else if (scope(name) == OptionScope.SET_ON_ALL) {
            value = "set";
        } else if (scope(name) == OptionScope.EQUAL) {
            value = name.equals(ORDERED_LIST)
                    ? items.toString()
                    : items.stream()
                            .map(SharedOption::asNetwork)
                            .distinct()
                            .sorted()
                            .toList()
                            .toString();
        } else {
            try {
                value = content(options.path(name), name);
            } catch (IOException | ConfigurationException | ConsoleException unreadable) {
                return new SharedOption(name, "unreadable", Source.UNREADABLE_FILE, shown);
            }
        }
        return new SharedOption(name, Digests.sha256Hex(name + "=" + value).substring(0, DIGEST_LENGTH), source, shown);
    }

    /** Gives a network one spelling, and returns any other text unchanged. */
    private static String asNetwork(String text) {
        try {
            IpNetwork network = IpNetwork.of(text);
            return network.isEmpty() ? "::ffff:0:0/96" : network.high() + ":" + network.low() + "/" + network.prefix();
        } catch (IllegalArgumentException other) {
            return text;
        }
    }

    /** Returns the part of a file that counts, without the whitespace that editors and deployment tools change. */
    private static String content(Path file, String option) throws IOException, ConsoleException {
        if (!Files.isRegularFile(file)) {
            throw new IOException(file + " is not a regular file"); // Opening a named pipe would block.
        }
        byte[] bytes;
        try (InputStream in = Files.newInputStream(file)) {
            bytes = in.readNBytes(MAX_FILE_BYTES);
        }
        if (scope(option) == OptionScope.EQUAL_CERTIFICATES) {
            return "certificates " + new String(bytes, ISO_8859_1).replaceAll("\\s+", "");
        }
        // All lines of the cluster's secret count, but only one line of a password file does.
        return OptionScope.concernsWitness(option)
                ? SecretFileParser.key(bytes, "secret", option).secret()
                : SecretFileParser.read(bytes, "secret", option).secret();
    }
}
