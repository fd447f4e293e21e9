package org.trestle.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.security.KeyPair;
import java.time.Instant;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.node.pki.Authority;
import org.trestle.node.pki.Authority.Issued;
import org.trestle.node.pki.Authority.Wish;
import org.trestle.node.pki.IdentityFiles;
import org.trestle.node.pki.PemText;
import org.trestle.node.pki.PkiFile;

/** Tests that the trial handshake detects the problems that a real client would encounter. */
final class TrialHandshakeTest {

    @ParameterizedTest
    @EnumSource(ServerTls.Provider.class)
    void aWholeChainIsTaken(ServerTls.Provider provider) throws Exception {
        Authority root = Authority.root("Root");
        Authority lower = root.below("Lower");
        assertNull(TrialHandshake.failure(identity(lower.issue(wish()), lower, root), provider));
        assertNull(TrialHandshake.failure(identity(root.issue(wish())), provider), "alone");
    }

    @ParameterizedTest
    @ValueSource(strings = {"RSA", "Ed25519", "RSASSA-PSS"})
    void soIsEachKindOfKeyThatIsServed(String kind) throws Exception {
        Issued issued = Authority.root("Root").issue(wish().with(Authority.key(kind)));
        assertNull(TrialHandshake.failure(identity(issued), ServerTls.Provider.AUTO));
    }

    @ParameterizedTest
    @EnumSource(ServerTls.Provider.class)
    void anotherKeyIsNoticed(ServerTls.Provider provider) throws Exception {
        ServerIdentity right = identity(Authority.root("Root").issue(wish()));
        KeyPair other = Authority.ec("secp256r1");
        assertNotNull(TrialHandshake.failure(
                new ServerIdentity(other.getPrivate(), right.chain(), "a.key", "a.crt", null), provider));
    }

    @Test
    void anIssuerThatMayIssueNothingIsNoticed() throws Exception {
        Authority root = Authority.root("Root");
        Issued host = root.issue(new Wish("CN=Host", "host.example.com"));
        Authority wrong = new Authority("Host", host.key(), host.certificate());
        String failure = TrialHandshake.failure(identity(wrong.issue(wish()), wrong, root), ServerTls.Provider.AUTO);
        assertEquals("TrustAnchor with subject \"CN=Host\" is not a CA certificate", failure);
    }

    private static Wish wish() {
        return new Wish("CN=a", "example.com");
    }

    private static ServerIdentity identity(Issued issued, Authority... issuers) throws Exception {
        Object[] chain = new Object[issuers.length + 1];
        chain[0] = issued.holder();
        for (int i = 0; i < issuers.length; i++) {
            chain[i + 1] = issuers[i].certificate();
        }
        return IdentityFiles.read(
                new PkiFile("a.key", issued.keyPem()), new PkiFile("a.crt", PemText.write(chain)), null, Instant.now());
    }
}
