package org.trestle.auth.accounts;

import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.regex.Pattern;
import org.trestle.base.crypto.Digests;

/**
 * The names under which the shared publish-subscribe nodes of deleted accounts are stored. Such a name looks like an account at the
 * service's domain. No account has it, and its data lasts as long as its node.
 */
public final class PubSubNodeHolders {
    private static final Pattern NAME = Pattern.compile("kept-[0-9a-f]{32}@pubsub\\..+");

    private PubSubNodeHolders() {}

    /** Returns the holder for a node at this service. Equal identities get the same one. */
    public static String of(String service, String nodeIdentity) {
        byte[] digest = Digests.sha256().digest(nodeIdentity.getBytes(StandardCharsets.UTF_8));
        return "kept-" + HexFormat.of().formatHex(digest, 0, 16) + "@" + service;
    }

    public static boolean contains(String owner) {
        return NAME.matcher(owner).matches();
    }
}
