package org.trestle.admin.web.login;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.time.Instant;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.base.crypto.Digests;
import org.trestle.base.io.VersionedEncoding;
import org.trestle.cluster.api.Change;
import org.trestle.cluster.sim.LocalTables;

/** Uses two nodes that share their tables. */
final class WebSessionStoreTest {
    private static final SessionOrigin ORIGIN = new SessionOrigin("node1", "firefox");
    private static final String ADMIN = "admin@example.com";

    private final LocalTables tables = new LocalTables();
    private Instant now = Instant.parse("2026-11-21T15:30:00Z");
    private volatile boolean serving = true;
    private final WebSessionStore one = new WebSessionStore(tables, () -> serving, () -> now);
    private final WebSessionStore two = new WebSessionStore(tables, () -> serving, () -> now);

    private String begin(String jid) throws Exception {
        return begin(jid, ORIGIN);
    }

    private String begin(String jid, SessionOrigin origin) throws Exception {
        now = now.plusMillis(1);
        return one.begin(jid, "1", SessionBinding.NONE, origin)
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS)
                .token();
    }

    @Test
    void sessionIsValidAndEndsOnAllNodes() throws Exception {
        String token = begin(ADMIN);
        assertEquals(
                new WebSessionStore.Session(ADMIN, "1", now.plus(WebSessionStore.LIFETIME), ORIGIN), two.find(token));
        assertNull(tables.get(WebSessionStore.TABLE, token), "the replicated state does not reveal the token");
        two.end(token).toCompletableFuture().get(60, TimeUnit.SECONDS);
        assertNull(one.find(token));
        assertNull(two.find(token));
    }

    @Test
    void logoutEndsTheSameBrowsersSessionsAtOtherAddresses() throws Exception {
        String token = begin(ADMIN);
        String sameBrowser = begin(ADMIN, new SessionOrigin("node2", "firefox"));
        String otherBrowser = begin(ADMIN, new SessionOrigin("node2", "chromium"));
        String otherComputer = begin(ADMIN);
        String otherAccount = begin("other@example.com", new SessionOrigin("node2", "firefox"));

        two.endInBrowser(token).toCompletableFuture().get(60, TimeUnit.SECONDS);

        assertNull(one.find(token));
        assertNull(one.find(sameBrowser));
        assertNotNull(one.find(otherBrowser));
        assertNotNull(one.find(otherComputer));
        assertNotNull(one.find(otherAccount));
    }

    @Test
    void sessionWithoutAnOriginIsValidAndEndsWithAnyLogoutOfItsAccount() throws Exception {
        byte[] row = new VersionedEncoding(1).write(out -> {
            out.writeUTF(ADMIN);
            out.writeUTF("1");
            out.writeLong(now.plusSeconds(60).toEpochMilli());
        });
        tables.commit(Change.of()
                        .put(WebSessionStore.TABLE, Digests.sha256Hex("earlier"), row)
                        .build())
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS);
        assertNotNull(one.find("earlier"));

        one.endInBrowser(begin(ADMIN)).toCompletableFuture().get(60, TimeUnit.SECONDS);

        assertNull(one.find("earlier"));
    }

    @Test
    void sessionIsLocalWithoutQuorum() throws Exception {
        tables.refuse("no quorum");
        String token = begin(ADMIN);
        assertNotNull(one.find(token));
        assertNull(two.find(token));
        one.end(token).toCompletableFuture().get(60, TimeUnit.SECONDS);
        assertNull(one.find(token));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void limitsNumberOfSessions() throws Exception {
        String other = begin("other@example.com");
        String first = begin(ADMIN);
        String second = begin(ADMIN);
        for (int i = 2; i <= WebSessionStore.MAX_SESSIONS_PER_ACCOUNT; i++) {
            begin(ADMIN);
        }
        assertNull(one.find(first));
        assertNotNull(one.find(second));
        assertNotNull(one.find(other), "the sessions of other accounts are kept");

        for (int i = WebSessionStore.MAX_SESSIONS_PER_ACCOUNT + 1; i <= WebSessionStore.MAX_SESSIONS; i++) {
            begin("user" + i + "@example.com");
        }
        assertNull(one.find(other));
        assertNotNull(one.find(second));
        assertEquals(
                WebSessionStore.MAX_SESSIONS, tables.rows(WebSessionStore.TABLE).size());

        now = now.plus(WebSessionStore.LIFETIME);
        begin(ADMIN);
        assertEquals(1, tables.rows(WebSessionStore.TABLE).size(), "expired sessions are deleted");
    }
}
