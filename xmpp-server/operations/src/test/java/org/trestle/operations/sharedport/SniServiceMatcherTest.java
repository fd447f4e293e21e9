package org.trestle.operations.sharedport;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.net.InetAddress;
import java.security.SecureRandom;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.trestle.net.ServerIdentity;
import org.trestle.net.SniKeyManager;
import org.trestle.runtime.pki.CertificateSubject;
import org.trestle.runtime.pki.Certificates;

final class SniServiceMatcherTest {
    private static ServerIdentity identity(String... names) {
        Certificates.KeyAndCertificate made =
                Certificates.selfSigned(CertificateSubject.of(List.of(names)), Instant.now(), new SecureRandom());
        return new ServerIdentity(made.key(), List.of(made.certificate()), "k", "c", null);
    }

    @Test
    void choosesRelayOnlyForNamesThatXmppDoesNotCover() {
        SniKeyManager xmpp = new SniKeyManager(identity("example.com", "both.example.com", "10.0.0.1"));
        xmpp.replace(
                identity("example.com", "both.example.com", "10.0.0.1"),
                Map.of("hosted.example.org", identity("whatever")));
        ServerIdentity turn =
                identity("turn.example.com", "both.example.com", "hosted.example.org", "*.relays.example", "10.0.0.2");
        SniServiceMatcher names = new SniServiceMatcher(() -> turn, xmpp, () -> null);
        assertTrue(names.matchesOnlyRelay("turn.example.com", "10.0.0.1"));
        assertTrue(names.matchesOnlyRelay("TURN.example.com", "10.0.0.1"));
        assertTrue(names.matchesOnlyRelay("a.relays.example", "10.0.0.1"));
        assertFalse(names.matchesOnlyRelay("a.b.relays.example", "10.0.0.1"));
        assertFalse(names.matchesOnlyRelay("relays.example", "10.0.0.1"));
        assertFalse(names.matchesOnlyRelay("both.example.com", "10.0.0.2"));
        assertFalse(names.matchesOnlyRelay("hosted.example.org", "10.0.0.2"));
        assertFalse(names.matchesOnlyRelay("elsewhere.example", "10.0.0.2"));
    }

    @Test
    void matchesByAddressWithoutSni() throws Exception {
        SniKeyManager xmpp = new SniKeyManager(identity("example.com", "10.0.0.1"));
        ServerIdentity turn = identity("turn.example.com", "10.0.0.2", "203.0.113.9", "2001:db8::9");
        SniServiceMatcher names = new SniServiceMatcher(() -> turn, xmpp, () -> null);
        assertTrue(names.matchesOnlyRelay(null, "10.0.0.2"));
        assertFalse(names.matchesOnlyRelay(null, "10.0.0.1"));
        assertTrue(names.matchesOnlyRelay(
                null, InetAddress.getByName("2001:db8::9").getHostAddress()));
        InetAddress outside = InetAddress.getByName("203.0.113.9");
        assertTrue(new SniServiceMatcher(() -> turn, xmpp, () -> outside).matchesOnlyRelay(null, "10.0.0.1"));
    }

    @Test
    void sharedCertificateSelectsXmpp() {
        ServerIdentity own = identity("example.com", "10.0.0.1");
        SniServiceMatcher names = new SniServiceMatcher(() -> own, new SniKeyManager(own), () -> null);
        assertFalse(names.matchesOnlyRelay("example.com", "10.0.0.1"));
        assertFalse(names.matchesOnlyRelay(null, "10.0.0.1"));
    }
}
