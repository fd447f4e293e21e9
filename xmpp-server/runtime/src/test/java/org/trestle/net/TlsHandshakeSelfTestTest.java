package org.trestle.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;

import java.security.KeyPair;
import java.time.Instant;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.cluster.pki.PemText;
import org.trestle.runtime.pki.PkiFile;
import org.trestle.runtime.pki.TestCa;
import org.trestle.runtime.pki.TestCa.CertificateSpec;
import org.trestle.runtime.pki.TestCa.Issued;
import org.trestle.runtime.pki.TlsIdentityFileReader;

/** Tests that the trial handshake detects the problems that a real client would encounter. */
final class TlsHandshakeSelfTestTest {

    @ParameterizedTest
    @EnumSource(ServerTls.Provider.class)
    void acceptsACompleteChain(ServerTls.Provider provider) throws Exception {
        TestCa root = TestCa.root("Root");
        TestCa lower = root.intermediate("Lower");
        assertNull(TlsHandshakeSelfTest.failure(identity(lower.issue(wish()), lower, root), provider));
        assertNull(TlsHandshakeSelfTest.failure(identity(root.issue(wish())), provider), "alone");
    }

    @ParameterizedTest
    @ValueSource(strings = {"RSA", "Ed25519", "RSASSA-PSS"})
    @Tag("slow")
    @Tag("selection")
    void acceptsEverySupportedKeyType(String kind) throws Exception {
        Issued issued = TestCa.root("Root").issue(wish().with(TestCa.key(kind)));
        assertNull(TlsHandshakeSelfTest.failure(identity(issued), ServerTls.Provider.AUTO));
    }

    @ParameterizedTest
    @EnumSource(ServerTls.Provider.class)
    void detectsAMismatchedKey(ServerTls.Provider provider) throws Exception {
        ServerIdentity right = identity(TestCa.root("Root").issue(wish()));
        KeyPair other = TestCa.ec("secp256r1");
        assertNotNull(TlsHandshakeSelfTest.failure(
                new ServerIdentity(other.getPrivate(), right.chain(), "a.key", "a.crt", null), provider));
    }

    @Test
    void detectsAnIssuerThatIsNotACa() throws Exception {
        TestCa root = TestCa.root("Root");
        Issued host = root.issue(new CertificateSpec("CN=Host", "host.example.com"));
        TestCa wrong = new TestCa("Host", host.key(), host.certificate());
        String failure =
                TlsHandshakeSelfTest.failure(identity(wrong.issue(wish()), wrong, root), ServerTls.Provider.AUTO);
        assertEquals("TrustAnchor with subject \"CN=Host\" is not a CA certificate", failure);
    }

    private static CertificateSpec wish() {
        return new CertificateSpec("CN=a", "example.com");
    }

    private static ServerIdentity identity(Issued issued, TestCa... issuers) throws Exception {
        Object[] chain = new Object[issuers.length + 1];
        chain[0] = issued.holder();
        for (int i = 0; i < issuers.length; i++) {
            chain[i + 1] = issuers[i].certificate();
        }
        return TlsIdentityFileReader.read(
                new PkiFile("a.key", issued.keyPem()), new PkiFile("a.crt", PemText.write(chain)), null, Instant.now());
    }
}
