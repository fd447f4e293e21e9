package org.trestle.operations.web;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.http.HttpResponse;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class HealthRouteTest {
    private volatile @Nullable String refusal;
    private volatile boolean clustered;

    @Test
    void reportsWhetherNodeAcceptsClients() throws Exception {
        try (TestHttpServer listener = new TestHttpServer(new HealthRoute(() -> refusal, () -> clustered))) {
            assertEquals(200, listener.get("/health/ready").statusCode());
            HttpResponse<String> alone = listener.get("/health/member");
            assertEquals(503, alone.statusCode());
            assertTrue(alone.body().contains("has not joined a cluster yet"), alone.body());

            clustered = true;
            assertEquals(200, listener.get("/health/member").statusCode());
            refusal = "this node has no quorum";
            assertEquals(503, listener.get("/health/ready").statusCode());
            HttpResponse<String> lost = listener.get("/health/member");
            assertEquals(503, lost.statusCode());
            assertTrue(lost.body().contains("has no quorum"), lost.body());
            assertEquals(200, listener.get("/health/live").statusCode());
        }
    }
}
