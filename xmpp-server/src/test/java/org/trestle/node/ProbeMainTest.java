package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.trestle.feature.reachability.InternalNetworkRanges;
import org.trestle.feature.reachability.ProbeTargetsAndCredentials;

/** The outside probe rejects bad input with a clear message, before it sends anything. */
final class ProbeMainTest {
    private static String failure(String... args) throws IOException {
        ByteArrayOutputStream shown = new ByteArrayOutputStream();
        List<String> words =
                Stream.concat(Stream.of("outside"), Stream.of(args)).toList();
        assertEquals(1, ProbeMain.run(words, new PrintStream(shown, true, StandardCharsets.UTF_8)));
        return shown.toString(StandardCharsets.UTF_8);
    }

    private static String ticket(Instant expires) {
        return new ProbeTargetsAndCredentials(
                        "t",
                        expires,
                        List.of(),
                        List.of(),
                        InternalNetworkRanges.PRIVATE,
                        List.of(),
                        List.of(),
                        List.of())
                .encode();
    }

    @Test
    void namesWhatIsWrongWithTheArguments() throws IOException {
        String valid = ticket(Instant.now().plusSeconds(3600));
        assertTrue(failure().contains("<ticket-or-domain> is missing"));
        assertTrue(failure("https://example.com/").contains("give an XMPP domain"));
        assertTrue(failure(valid.substring(0, 40)).contains("the probe ticket is incomplete or damaged"));
        assertTrue(failure(ticket(Instant.EPOCH)).contains("the ticket expired at 1970"));
        assertTrue(failure(valid, "--resolver", "dns").contains("is not a resolver address"));
        assertTrue(failure(valid, "--ca", "missing.pem").contains("cannot read missing.pem"));
    }
}
