package org.trestle.net;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotSame;
import static org.junit.jupiter.api.Assertions.assertSame;

import io.netty.handler.ssl.SslContext;
import java.security.KeyPair;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.trestle.cluster.pki.PemText;
import org.trestle.runtime.pki.PkiFile;
import org.trestle.runtime.pki.TestCa;
import org.trestle.runtime.pki.TestCa.CertificateSpec;
import org.trestle.runtime.pki.TestCa.Issued;
import org.trestle.runtime.pki.TlsIdentityFileReader;

final class PortTlsContextSupplierTest {
    private final TestCa root = TestCa.root("Root");
    private final List<ServerTls.Provider> made = new ArrayList<>();

    PortTlsContextSupplierTest() throws Exception {}

    @Test
    void createsTheJdkContextOnDemand() throws Exception {
        ServerIdentity usual = identity(TestCa.ec("secp256r1"));
        SniKeyManager keys = new SniKeyManager(usual);
        PortTlsContextSupplier port = port(keys);
        SslContext first = port.get();
        assertEquals(List.of(ServerTls.Provider.AUTO), made);

        keys.replace(identity(TestCa.key("Ed25519")), Map.of());
        SslContext other = port.get();
        assertNotSame(first, other);
        assertSame(other, port.get());
        assertEquals(List.of(ServerTls.Provider.AUTO, ServerTls.Provider.JDK), made);

        keys.replace(usual, Map.of());
        assertSame(first, port.get());
    }

    @Test
    void createsTheJdkContextAtStartupIfNeeded() throws Exception {
        port(new SniKeyManager(identity(TestCa.key("Ed25519"))));
        assertEquals(List.of(ServerTls.Provider.AUTO, ServerTls.Provider.JDK), made);
    }

    private PortTlsContextSupplier port(SniKeyManager keys) throws Exception {
        return new PortTlsContextSupplier(keys, ServerTls.Provider.AUTO, provider -> {
            made.add(provider);
            return ServerTls.context(keys, provider);
        });
    }

    private ServerIdentity identity(KeyPair key) throws Exception {
        Issued issued = root.issue(new CertificateSpec("CN=a", "example.com").with(key));
        return TlsIdentityFileReader.read(
                new PkiFile("a.key", issued.keyPem()),
                new PkiFile("a.crt", PemText.write(issued.holder(), root.certificate())),
                null,
                Instant.now());
    }
}
