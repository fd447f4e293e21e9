package org.trestle.cluster.pki;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.api.NodeId;

final class SignedStatementTest {
    private static final Instant NOW = Instant.parse("2026-01-01T00:00:00Z");
    private static final byte[] CONTENT = {1, 2, 3};

    private final NodeIdentity signer = NodeIdentity.create(new NodeId("00000000000000a1"), ClusterCa.create(NOW), NOW);

    @Test
    void onlyMembersOfTheSignersClusterAcceptAStatement() throws IOException {
        byte[] signed = SignedStatement.sign(signer, CONTENT);

        SignedStatement verified = SignedStatement.verify(signed, signer.authorities());

        assertEquals(signer.node(), verified.signer());
        assertArrayEquals(CONTENT, verified.content());
        assertThrows(
                IOException.class,
                () -> SignedStatement.verify(
                        signed, List.of(ClusterCa.create(NOW).certificate())));
    }

    @Test
    void aChangedOrTruncatedStatementIsRefused() throws IOException {
        byte[] signed = SignedStatement.sign(signer, CONTENT);
        byte[] changed = signed.clone();
        changed[1 + Integer.BYTES]++;

        assertThrows(IOException.class, () -> SignedStatement.verify(changed, signer.authorities()));
        assertThrows(
                IOException.class,
                () -> SignedStatement.verify(Arrays.copyOf(signed, signed.length - 1), signer.authorities()));
    }
}
