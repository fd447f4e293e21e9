package org.trestle.bridge.connector;

import java.time.Duration;
import java.util.List;
import org.trestle.bridge.link.ProgramPolicy;
import org.trestle.protocol.jid.DomainJid;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.config.Options;

/**
 * The {@code trestle.connector.program} options.
 *
 * @param controlled the components for which the connector runs the two commands
 * @param promote a program and its arguments; empty if no component is controlled
 */
public record ProgramOptions(
        ProgramPolicy.Timeouts timeouts, List<DomainJid> controlled, List<String> promote, List<String> demote) {
    static final String CONTROLLED = "trestle.connector.program.controlled";

    private static final String PREFIX = "trestle.connector.program.";
    private static final String ADDRESSES = "a list of components' addresses, such as [\"cb1.example.com\"]";

    static ProgramOptions read(Options options) throws ConfigurationException {
        List<DomainJid> controlled = options.list(CONTROLLED, ADDRESSES, DomainJid::of);
        return new ProgramOptions(
                new ProgramPolicy.Timeouts(timeout(options, "start-timeout"), timeout(options, "response-timeout")),
                controlled,
                command(options, "promote", "start", controlled),
                command(options, "demote", "stop", controlled));
    }

    private static Duration timeout(Options options, String name) throws ConfigurationException {
        return options.duration(PREFIX + name, Duration.ofSeconds(3), Duration.ofHours(1));
    }

    private static List<String> command(Options options, String name, String verb, List<DomainJid> controlled)
            throws ConfigurationException {
        String expected = "a program and its arguments, such as [\"systemctl\", \"" + verb + "\", \"my-bridge\"]";
        List<String> words = options.list(PREFIX + name, expected, word -> word);
        if (words.isEmpty() && !controlled.isEmpty()) {
            throw options.invalid(PREFIX + name, expected);
        }
        if (!words.isEmpty() && controlled.isEmpty()) {
            throw options.invalid(CONTROLLED, ADDRESSES + ", for which the commands are run");
        }
        return words;
    }
}
