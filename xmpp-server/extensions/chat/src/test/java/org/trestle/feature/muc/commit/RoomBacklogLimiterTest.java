package org.trestle.feature.muc.commit;

import static org.junit.jupiter.api.Assertions.assertDoesNotThrow;
import static org.junit.jupiter.api.Assertions.assertThrows;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.lang.reflect.Proxy;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.trestle.base.budget.Principal;
import org.trestle.feature.muc.model.RoomException;
import org.trestle.protocol.stanza.Message;
import org.trestle.protocol.xml.Element;
import org.trestle.xmpp.endpoint.ConnectedPeer;

final class RoomBacklogLimiterTest {
    private final RoomBacklogLimiter limiter = new RoomBacklogLimiter(1 << 20, new SimpleMeterRegistry());
    private final Message large = Message.of(
            Message.Type.GROUPCHAT,
            null,
            null,
            Element.of("x", "urn:test").text("s".repeat(50_000)).build());

    private static ConnectedPeer sessionOf(String account) {
        return (ConnectedPeer) Proxy.newProxyInstance(
                ConnectedPeer.class.getClassLoader(),
                new Class<?>[] {ConnectedPeer.class},
                (proxy, method, arguments) -> method.getName().equals("principal") ? Principal.account(account) : null);
    }

    @Test
    void theSessionsOfOneAccountShareALimitUntilTheirCommitsFinish() {
        CompletableFuture<Void> committed = new CompletableFuture<>();
        for (int i = 0; i < 5; i++) {
            limiter.track(large, sessionOf("alice"), committed);
        }

        assertThrows(RoomException.class, () -> limiter.admit(large, sessionOf("alice")));
        assertDoesNotThrow(() -> limiter.admit(large, sessionOf("bob")));
        committed.complete(null);
        assertDoesNotThrow(() -> limiter.admit(large, sessionOf("alice")));
    }
}
