package org.trestle.admin.certificates;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLEngine;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.admin.settings.ClusterWideSettingsStore;
import org.trestle.admin.settings.HostedDomain;
import org.trestle.cluster.api.Tables;
import org.trestle.cluster.pki.PemText;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.net.ServerIdentity;
import org.trestle.net.SniKeyManager;
import org.trestle.net.SubjectAltNames;
import org.trestle.runtime.config.ConfigFile;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.pki.CertificateSubject;
import org.trestle.runtime.pki.Certificates;
import org.trestle.runtime.pki.PkiDirectory;
import org.trestle.runtime.pki.PkiFile;
import org.trestle.runtime.pki.TestCa;
import org.trestle.runtime.pki.TlsIdentityFileReader;
import org.trestle.runtime.settings.LocalNodeSettings;

final class NodeCertificatesTest {
    private final ClusterWideSettingsStore settings = new ClusterWideSettingsStore(new LocalTables());

    @TempDir
    Path data;

    private NodeCertificates keys;
    private LocalNodeSettings state;

    @BeforeEach
    void start() throws Exception {
        done(settings.domain("example.com"));
        state = LocalNodeSettings.read(data);
        keys = new NodeCertificates(
                NodeConfig.read(ConfigFile.read(null), data),
                PkiDirectory.in(data),
                settings,
                state,
                now -> null,
                Instant::now,
                Instant::now);
    }

    @Test
    void aDomainIsServedWithTheCertificateThatCameWithIt() throws Exception {
        assertEquals("CN=example.com", shownFor("example.net"), "the node's own certificate, which names all domains");
        done(settings.add(new HostedDomain("example.net", identity("CN:one.example.net"))));
        keys.renew(state);
        assertEquals("CN=one.example.net", shownFor("example.net"));
        assertEquals("CN=example.com", shownFor("example.com"));
        done(settings.add(new HostedDomain("example.net", identity("CN:two.example.net"))));
        keys.renew(state);
        assertEquals("CN=two.example.net", shownFor("example.net"), "without a restart");
        done(settings.remove("example.net"));
        keys.renew(state);
        assertEquals("CN=example.com", shownFor("example.net"));
    }

    @Test
    void aDomainWhoseCertificateCannotBeUsedIsServedWithTheNodesOwn() throws Exception {
        HostedDomain.Identity one = identity("CN:one.example.net");
        HostedDomain.Identity two = identity("CN:two.example.net");
        done(settings.add(
                new HostedDomain("example.net", new HostedDomain.Identity(one.key(), two.certificate(), null))));
        keys.renew(state);
        assertEquals("CN=example.com", shownFor("example.net"));
    }

    @Test
    void theSelfSignedCertificateNamesAllDomainsWithoutOneOfTheirOwn() throws Exception {
        done(settings.add(new HostedDomain("example.net", null)));
        keys.renew(state);
        List<String> names = SubjectAltNames.of(keys.own().chain().get(0));
        assertTrue(names.containsAll(List.of("example.com", "example.net")), names.toString());
    }

    @Test
    @Tag("slow")
    @Tag("selection")
    void internalDomainKeepsTheSelfSignedCertificateAndAPodNameRaisesNoAlarm() throws Exception {
        TestCa ca = TestCa.root("Root").intermediate("Issuer");
        TestCa.Issued leaf = ca.issue(new TestCa.CertificateSpec("CN=issued", "example.com"));
        ServerIdentity issued = TlsIdentityFileReader.read(
                new PkiFile("acme.key", leaf.keyPem()),
                new PkiFile("acme.crt", PemText.write(leaf.holder(), ca.certificate())),
                null,
                Instant.now());
        done(settings.add(new HostedDomain("auth.example.com", null)));
        Path file =
                Files.writeString(data.resolve("node.conf"), "trestle.node.address = calls-0.calls-nodes.default.svc");
        NodeCertificates.Issuer issuer = new NodeCertificates.Issuer() {
            @Override
            public ServerIdentity issued(Instant now) {
                return issued;
            }

            @Override
            public boolean omits(String domain) {
                return domain.startsWith("auth.");
            }
        };
        keys = new NodeCertificates(
                NodeConfig.read(ConfigFile.read(file), data),
                PkiDirectory.in(data),
                settings,
                state,
                issuer,
                Instant::now,
                Instant::now);
        keys.renew(state);
        assertEquals("CN=issued", shownFor("example.com"));
        assertEquals("CN=example.com", shownFor("auth.example.com"));
        assertEquals(List.of(), keys.problems());
    }

    private String shownFor(String domain) throws Exception {
        SniKeyManager chosen = keys.keys();
        SSLEngine engine = SSLContext.getDefault().createSSLEngine(domain, 5222);
        String alias = chosen.chooseEngineServerAlias("EC", null, engine);
        X509Certificate[] chain = Objects.requireNonNull(chosen.getCertificateChain(alias));
        return chain[0].getSubjectX500Principal().getName();
    }

    private static HostedDomain.Identity identity(String subject) throws Exception {
        Certificates.KeyAndCertificate made =
                Certificates.selfSigned(CertificateSubject.parse(List.of(subject)), Instant.now(), new SecureRandom());
        return new HostedDomain.Identity(
                new HostedDomain.NamedPem("a.key", text(PemText.write(made.key()))),
                new HostedDomain.NamedPem("a.crt", text(PemText.write(made.certificate()))),
                null);
    }

    private static String text(byte[] pem) {
        return new String(pem, StandardCharsets.US_ASCII);
    }

    private static void done(CompletionStage<Tables.Outcome> change) throws Exception {
        assertTrue(change.toCompletableFuture().get(90, TimeUnit.SECONDS).applied());
    }
}
