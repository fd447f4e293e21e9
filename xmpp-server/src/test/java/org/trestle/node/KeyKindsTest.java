package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;

import io.netty.buffer.ByteBufAllocator;
import io.netty.handler.ssl.SslContext;
import io.netty.util.ReferenceCountUtil;
import java.nio.file.Path;
import java.security.KeyPair;
import java.security.KeyStore;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.SSLParameters;
import javax.net.ssl.TrustManagerFactory;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.cluster.pki.PemText;
import org.trestle.net.ServerIdentity;
import org.trestle.net.SniKeyManager;
import org.trestle.net.buffer.ConnectionResourceBudgets;
import org.trestle.operations.xmpp.XmppSettingsFactory;
import org.trestle.runtime.pki.InMemoryHandshake;
import org.trestle.runtime.pki.PkiFile;
import org.trestle.runtime.pki.TestCa;
import org.trestle.runtime.pki.TestCa.CertificateSpec;
import org.trestle.runtime.pki.TestCa.Issued;
import org.trestle.runtime.pki.TlsIdentityFileReader;
import org.trestle.turn.net.TurnTls;
import org.trestle.xmpp.feature.ExtDiscoServiceProvider;
import org.trestle.xmpp.stream.LoginListener;

/** For every accepted key type and TLS provider, a client that trusts the root can connect. */
@Tag("slow")
final class KeyKindsTest {
    @TempDir
    Path data;

    @ParameterizedTest
    @ValueSource(strings = {"secp256r1", "secp384r1", "secp521r1", "RSA", "RSASSA-PSS", "Ed25519", "Ed448"})
    void connects(String kind) throws Exception {
        TestCa root = TestCa.root("Root");
        TestCa lower = root.intermediate("Lower");
        SniKeyManager keys = new SniKeyManager(identity(root, lower, TestCa.ec("secp256r1")));
        NodeOptions defaults = NodeOptions.load(null, data);
        XmppSettingsFactory options = new XmppSettingsFactory(
                defaults.node(),
                defaults.xmpp(),
                keys,
                List.of(),
                ExtDiscoServiceProvider.NONE,
                LoginListener.NONE,
                ConnectionResourceBudgets.standalone());
        assertEquals("CN=secp256r1", connect(options.clientTls(), root));
        KeyPair key = kind.startsWith("secp") ? TestCa.ec(kind) : TestCa.key(kind);
        keys.replace(identity(root, lower, key), Map.of());
        assertEquals(
                "CN=" + key.getPublic().getAlgorithm(),
                connect(options.clientTls(), root).replaceAll("secp.*", "EC"));
        SslContext relay = TurnTls.streams(keys);
        assertEquals(
                "CN=" + key.getPublic().getAlgorithm(), connect(relay, root).replaceAll("secp.*", "EC"));
    }

    private static ServerIdentity identity(TestCa root, TestCa lower, KeyPair key) throws Exception {
        String name = key.getPublic().getAlgorithm().equals("EC")
                ? "secp256r1"
                : key.getPublic().getAlgorithm();
        Issued issued = lower.issue(new CertificateSpec("CN=" + name, "example.com").with(key));
        return TlsIdentityFileReader.read(
                new PkiFile("a.key", issued.keyPem()),
                new PkiFile("a.crt", PemText.write(root.certificate(), lower.certificate(), issued.holder())),
                null,
                Instant.now());
    }

    /** Returns the subject of the server's certificate, which the client has verified for example.com. */
    private static String connect(SslContext context, TestCa root) throws Exception {
        KeyStore trusted = KeyStore.getInstance(KeyStore.getDefaultType());
        trusted.load(null, null);
        trusted.setCertificateEntry("root", root.certificate());
        TrustManagerFactory trust = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
        trust.init(trusted);
        SSLContext clients = SSLContext.getInstance("TLS");
        clients.init(null, trust.getTrustManagers(), null);
        SSLEngine client = clients.createSSLEngine("example.com", 5222);
        client.setUseClientMode(true);
        SSLParameters parameters = client.getSSLParameters();
        parameters.setEndpointIdentificationAlgorithm("HTTPS");
        client.setSSLParameters(parameters);
        SSLEngine server = context.newEngine(ByteBufAllocator.DEFAULT);
        try {
            assertFalse(
                    Arrays.stream(server.getEnabledCipherSuites()).anyMatch(suite -> suite.startsWith("TLS_RSA_")),
                    "each connection has keys of its own");
            InMemoryHandshake.handshake(client, server);
            return client.getSession().getPeerPrincipal().getName();
        } finally {
            ReferenceCountUtil.release(server);
        }
    }
}
