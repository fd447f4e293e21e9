package org.trestle.operations.web;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.http.HttpResponse;
import org.junit.jupiter.api.Test;

final class HealthRouteTest {
    private boolean serving = true;
    private boolean taking = true;
    private boolean clustered;

    @Test
    void aNodeThatWaitsForItsClusterIsLiveButNotReady() throws Exception {
        try (TestHttpServer listener =
                new TestHttpServer(new HealthRoute(() -> false, () -> true, () -> false, () -> true))) {
            assertEquals(200, listener.get("/health/live").statusCode());
            assertEquals(503, listener.get("/health/ready").statusCode());
        }
    }

    @Test
    void reportsWhetherNodeAcceptsClients() throws Exception {
        try (TestHttpServer listener =
                new TestHttpServer(new HealthRoute(() -> serving, () -> taking, () -> clustered, () -> false))) {
            assertEquals(200, listener.get("/health/ready").statusCode());
            HttpResponse<String> alone = listener.get("/health/member");
            assertEquals(503, alone.statusCode());
            assertTrue(alone.body().contains("has not joined a cluster yet"), alone.body());

            clustered = true;
            assertEquals(200, listener.get("/health/member").statusCode());
            taking = false;
            assertEquals(503, listener.get("/health/ready").statusCode());
            assertEquals(503, listener.get("/health/member").statusCode());
            serving = false;
            HttpResponse<String> lost = listener.get("/health/member");
            assertTrue(lost.body().contains("has no quorum"), lost.body());
            assertEquals(200, listener.get("/health/live").statusCode());
        }
    }
}
