package org.trestle.feature.federation.stream;

import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.util.HexFormat;
import org.trestle.auth.keys.ClusterKey;
import org.trestle.feature.federation.policy.DomainPair;

/**
 * Generates and verifies dialback keys as XEP-0185 recommends, with an HMAC over the domains and the stream ID. The secret
 * is derived from the cluster key, because the verification request can arrive at any node. Thread-safe.
 */
public record DialbackKeys(ClusterKey clusterKey) {
    public String generate(DomainPair pair, String streamId) {
        return HexFormat.of()
                .formatHex(clusterKey.derive("dialback", pair.remote() + ' ' + pair.local() + ' ' + streamId));
    }

    public boolean isValid(DomainPair pair, String streamId, String key) {
        return MessageDigest.isEqual(
                generate(pair, streamId).getBytes(StandardCharsets.UTF_8),
                key.strip().getBytes(StandardCharsets.UTF_8));
    }
}
