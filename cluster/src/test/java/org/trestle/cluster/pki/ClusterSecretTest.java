package org.trestle.cluster.pki;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import org.junit.jupiter.api.Test;

final class ClusterSecretTest {
    @Test
    void aProofHoldsForOneSecretMessageContextAndDirection() {
        ClusterSecret secret = new ClusterSecret(new byte[] {1});
        byte[] message = {2};
        byte[] context = {3};
        byte[] other = {4};
        byte[] request = secret.proveRequest(message, context);
        assertTrue(secret.acceptsRequest(request, message, context));
        assertFalse(new ClusterSecret(other).acceptsRequest(request, message, context));
        assertFalse(secret.acceptsRequest(request, other, context));
        assertFalse(secret.acceptsRequest(request, message, other));
        assertFalse(secret.acceptsResponse(request, message, context));

        byte[] response = secret.proveResponse(message, context);
        assertTrue(secret.acceptsResponse(response, message, context));
        assertFalse(secret.acceptsResponse(response, message, other));
    }
}
