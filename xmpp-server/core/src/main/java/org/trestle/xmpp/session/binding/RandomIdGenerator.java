package org.trestle.xmpp.session.binding;

import java.security.SecureRandom;
import java.util.HexFormat;
import org.trestle.protocol.jid.FullJid;

/** Generates unpredictable session IDs and server-assigned resources. Thread-safe. */
final class RandomIdGenerator {
    private final SecureRandom random = new SecureRandom();

    String of(int bytes) {
        byte[] value = new byte[bytes];
        random.nextBytes(value);
        return HexFormat.of().formatHex(value);
    }

    /**
     * Appends a random suffix to a resource that is in use. If the result would be too long, the suffix replaces the
     * resource.
     */
    FullJid withRandomSuffix(FullJid jid) {
        String suffix = of(4);
        try {
            return jid.bareJid().withResource(jid.resource() + "-" + suffix);
        } catch (IllegalArgumentException tooLong) {
            return jid.bareJid().withResource(suffix);
        }
    }
}
