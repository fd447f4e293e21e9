package org.trestle.runtime.pki;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.net.ServerIdentity;
import org.trestle.net.SubjectAltNames;

final class SelfSignedIdentityStoreTest {
    private static final Instant NOW = Instant.now();

    @TempDir
    Path data;

    @Test
    void namesAreInAsciiInASelfSignedCertificate() throws Exception {
        SelfSignedIdentityStore selfSigned = new SelfSignedIdentityStore(data, new SecureRandom());
        ServerIdentity made = selfSigned.identity(List.of("bücher.example", "127.0.0.1"), NOW);
        assertEquals(
                List.of("xn--bcher-kva.example", "127.0.0.1"),
                SubjectAltNames.of(made.chain().get(0)));
        assertEquals(
                made.chain(),
                selfSigned.identity(List.of("bücher.example", "127.0.0.1"), NOW).chain());
    }

    @Test
    void existingCertificateMayLackOptionalNames() throws Exception {
        SelfSignedIdentityStore selfSigned = new SelfSignedIdentityStore(data, new SecureRandom());
        ServerIdentity old = selfSigned.identity(List.of("example.com"), NOW);
        List<String> more = List.of("xmpp1.example.com");
        assertEquals(
                old.chain(),
                selfSigned.identity(List.of("example.com"), more, NOW, NOW).chain());
        assertEquals(
                List.of("example.org", "xmpp1.example.com"),
                SubjectAltNames.of(selfSigned
                        .identity(List.of("example.org"), more, NOW, NOW)
                        .certificate()));
    }

    @Test
    void selfSignedStaysUntilNamesOrTimeChange() throws Exception {
        SelfSignedIdentityStore selfSigned = new SelfSignedIdentityStore(data, new SecureRandom());
        ServerIdentity first = selfSigned.identity(List.of("example.com", "127.0.0.1"), NOW);
        assertEquals(
                first.chain(),
                selfSigned.identity(List.of("example.com", "127.0.0.1"), NOW).chain());
        assertEquals(
                List.of("example.com", "127.0.0.1"),
                SubjectAltNames.of(first.chain().get(0)));
        assertEquals(
                PosixFilePermissions.fromString("rw-------"),
                Files.getPosixFilePermissions(data.resolve("tls/self.key")));
        ServerIdentity named = selfSigned.identity(List.of("example.org"), NOW);
        assertEquals(List.of("example.org"), SubjectAltNames.of(named.chain().get(0)));
        ServerIdentity later = selfSigned.identity(List.of("example.org"), NOW.plus(Duration.ofDays(820)));
        assertEquals(false, later.chain().equals(named.chain()));
    }

    private ServerIdentity onDay(SelfSignedIdentityStore store, int day, int confirmedDay) throws PkiException {
        return store.identity(
                List.of("example.com"),
                List.of(),
                NOW.plus(Duration.ofDays(day)),
                NOW.plus(Duration.ofDays(confirmedDay)));
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void theSuccessorIsKnownBeforeItIsUsed() throws Exception {
        SelfSignedIdentityStore store = new SelfSignedIdentityStore(data, new SecureRandom());
        X509Certificate first = onDay(store, 0, 0).certificate();
        assertNull(store.successor());
        assertEquals(first, onDay(store, 620, 620).certificate());
        X509Certificate announced = store.successor();

        SelfSignedIdentityStore restarted = new SelfSignedIdentityStore(data, new SecureRandom());
        assertEquals(announced, onDay(restarted, 800, 800).certificate());
        assertNull(restarted.successor());
        onDay(restarted, 1_300, 1_300);
        assertNotEquals(announced, Objects.requireNonNull(restarted.successor()));
    }

    @Test
    void anUnconfirmedJumpReplacesNothingButACertificateFromTheFutureIsReplaced() throws Exception {
        SelfSignedIdentityStore store = new SelfSignedIdentityStore(data, new SecureRandom());
        X509Certificate first = onDay(store, 0, 0).certificate();
        assertEquals(first, onDay(store, 5_000, 0).certificate());
        assertNotEquals(first, onDay(store, 5_000, 5_000).certificate());
        onDay(store, 0, 0).certificate().checkValidity(Date.from(NOW));
    }
}
