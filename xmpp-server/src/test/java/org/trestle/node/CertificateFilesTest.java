package org.trestle.node;

import static org.junit.jupiter.api.Assertions.assertArrayEquals;
import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;
import static org.junit.jupiter.api.Assertions.assertNotNull;
import static org.junit.jupiter.api.Assertions.assertNull;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assertions.fail;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.bouncycastle.jce.provider.BouncyCastleProvider;
import org.bouncycastle.openssl.jcajce.JcaPKCS8Generator;
import org.bouncycastle.openssl.jcajce.JceOpenSSLPKCS8EncryptorBuilder;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.trestle.admin.certificates.DomainCertificateRenewer;
import org.trestle.admin.settings.HostedDomain;
import org.trestle.cluster.pki.PemText;
import org.trestle.net.ServerIdentity;
import org.trestle.net.ServerTls;
import org.trestle.runtime.config.NodeConfig;
import org.trestle.runtime.pki.CertificateProblem;
import org.trestle.runtime.pki.CertificateValidator;
import org.trestle.runtime.pki.PkiDirectory.Role;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.pki.PkiFile;
import org.trestle.runtime.pki.PkiFileResolvingTerminal;
import org.trestle.runtime.pki.TestCa;
import org.trestle.runtime.pki.TestCa.CertificateSpec;
import org.trestle.runtime.pki.TestCa.Issued;
import org.trestle.runtime.pki.TlsIdentityProvider;
import org.trestle.runtime.settings.LocalNodeSettings;
import org.trestle.runtime.shell.CommandLineInvocation;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.Terminal;

/** Tests installing CA-issued certificates from an operator's directories. */
@Tag("slow")
@Tag("selection")
final class CertificateFilesTest {
    private final StringBuilder shown = new StringBuilder();

    @TempDir
    Path data;

    @TempDir
    Path folder;

    /** A directory in the path to the operator's files, as the node sees it. */
    private String hidden = "";

    private FakeNode node;
    private TestCa root;

    @BeforeEach
    void setUp() throws Exception {
        node = new FakeNode(data);
        assertTrue(node.settings()
                .domain("example.com")
                .toCompletableFuture()
                .get(60, TimeUnit.SECONDS)
                .applied());
        root = TestCa.root("Root");
        write("root.crt", PemText.write(root.certificate()));
    }

    @Test
    void filesWithTheSameNameDoNotOverwriteEachOther() throws Exception {
        succeeds("pki csr privkey CN:example.com");
        byte[] requested = node.files().read("privkey.key");
        Issued xmpp = live("a", "example.com");
        Issued turn = live("b", "turn.example.com");
        write("privkey.key", xmpp.keyPem());
        succeeds("xmpp certs a/privkey.pem a/fullchain.pem root.crt");
        succeeds("turn certs b/privkey.pem b/fullchain.pem root.crt");
        assertArrayEquals(PemText.write(xmpp.holder()), installed(node.state().certificate()));
        assertArrayEquals(
                PemText.write(turn.holder()), installed(node.state().turn().certificate()));
        succeeds("xmpp certs privkey.key a/fullchain.pem root.crt");
        assertArrayEquals(requested, node.files().read("privkey.key"), "the only copy of the key is kept");
        shown.setLength(0);
        succeeds("pki list");
        assertEquals(
                "fullchain.pem\nprivkey.csr\nprivkey.key\nprivkey.pem\nroot.crt\nturn/fullchain.pem\nxmpp/privkey.key\n",
                shown.toString());
        shown.setLength(0);
        succeeds("pki inspect turn/fullchain.pem");
        assertTrue(shown.toString().contains("turn.example.com"), shown.toString());
    }

    @Test
    void aKeyOnTheNodeIsNotSoughtInADirectoryThatTheNodeCannotEnter() throws Exception {
        succeeds("pki csr server CN:example.com");
        hidden = "root.crt"; // Below a file, as below /root, the node cannot tell whether a file exists.
        Terminal terminal = new PkiFileResolvingTerminal(new Operator(), node.files());
        assertEquals(node.files().path("server.key").toString(), terminal.localPath("server.key"));
        write("server.key", new byte[1]);
        assertEquals(new Operator().localPath("server.key"), terminal.localPath("server.key"));
    }

    @Test
    void renewedCertificateWithTheSameNameIsInstalled() throws Exception {
        live("a", "example.com");
        succeeds("xmpp certs a/privkey.pem a/fullchain.pem root.crt");
        LocalNodeSettings before = node.state();
        succeeds("xmpp certs a/privkey.pem a/fullchain.pem root.crt");
        assertEquals(before, node.state());
        Issued renewed = live("a", "example.com");
        succeeds("xmpp certs a/privkey.pem a/fullchain.pem root.crt");
        assertNotEquals(before, node.state());
        assertArrayEquals(
                PemText.write(renewed.holder()), installed(node.state().certificate()));
    }

    @Test
    void rejectsUnacceptableCertificateUnlessForced() throws Exception {
        live("a", "other.example");
        fails("xmpp certs a/privkey.pem a/fullchain.pem root.crt");
        assertTrue(
                shown.toString()
                        .contains("clients would refuse fullchain.pem: it is for other.example, not for example.com;"
                                + " nothing was changed (--force installs it anyway)"),
                shown.toString());
        assertEquals(LocalNodeSettings.NEW, node.state());
        fails("turn certs a/privkey.pem a/fullchain.pem");
        assertTrue(shown.toString().contains("the certificate of its issuer is missing (CN=Root)"), shown.toString());
        fails("xmpp multi_domain add third.example a/privkey.pem a/fullchain.pem root.crt");
        succeeds("xmpp multi_domain add other.example a/privkey.pem a/fullchain.pem root.crt");
        succeeds("xmpp certs a/privkey.pem a/fullchain.pem --force");
        assertNotNull(node.state().certificate());
    }

    @Test
    void readsRenewalFromSourceFiles() throws Exception {
        live("a", "example.com");
        succeeds("xmpp certs a/privkey.pem a/fullchain.pem root.crt");
        TlsIdentityProvider source = new TlsIdentityProvider(new TlsIdentityProvider.Dependencies(
                "the node's",
                "",
                node.files(),
                new NodeConfig.Tls(null, null, null),
                () -> fail("a certificate is installed"),
                new CertificateValidator(ServerTls.Provider.AUTO, null),
                Instant::now));
        LocalNodeSettings.Certificate before =
                Objects.requireNonNull(node.state().certificate());
        ServerIdentity shown = source.read(before);
        assertNull(source.installRenewed(before, shown, "example.com"), "nothing has changed");

        Issued renewed = live("a", "example.com");
        LocalNodeSettings.Certificate after = source.installRenewed(before, shown, "example.com");
        assertArrayEquals(PemText.write(renewed.holder()), installed(Objects.requireNonNull(after)));
        assertEquals(before.sources(), after.sources());

        write("a/privkey.pem", PemText.write(TestCa.ec("secp256r1").getPrivate()));
        assertNull(source.installRenewed(after, shown, "example.com"));
        CertificateProblem concern = Objects.requireNonNull(source.problem());
        assertEquals(CertificateProblem.Kind.NOT_RENEWED, concern.kind());
        assertTrue(
                concern.message()
                        .endsWith("the key " + folder.resolve("a/privkey.pem") + " does not belong to the certificate "
                                + folder.resolve("a/fullchain.pem")
                                + ": use the key with which this certificate was requested"),
                concern.message());

        live("a", "other.example");
        assertNull(source.installRenewed(after, shown, "example.com"));
        String words = Objects.requireNonNull(source.problem()).message();
        assertTrue(words.contains("fullchain.pem: it is for other.example, not for example.com"), words);
        Files.delete(folder.resolve("a/fullchain.pem"));
        assertNull(source.installRenewed(after, shown, "example.com"));
        assertNull(source.problem(), "deleting the source files after installation is not a problem");
    }

    /**
     * The node's user typically cannot read certbot's directory. A symbolic link to itself simulates that even when
     * tests run as root.
     */
    @Test
    void warnsThatUnreadableSourceFilesAreNotWatched() throws Exception {
        live("a", "example.com");
        Path link = folder.resolve("loop");
        Files.createSymbolicLink(link, link);
        hidden = "loop";
        succeeds("xmpp certs a/privkey.pem a/fullchain.pem root.crt");
        assertTrue(
                shown.toString()
                        .contains("this node's user may not read " + link.resolve("a/privkey.pem")
                                + ", so run the command again when the certificate is renewed"),
                shown.toString());
        assertEquals(
                List.of(), Objects.requireNonNull(node.state().certificate()).sources());
        assertEquals(
                link.resolve("a.key") + " cannot be read by this user",
                assertThrows(PkiException.class, () -> PkiFile.of(link.resolve("a.key")))
                        .getMessage());
    }

    @Test
    void aDomainsCertificateIsRenewedForAllNodes() throws Exception {
        live("a", "other.example");
        succeeds("xmpp multi_domain add other.example a/privkey.pem a/fullchain.pem root.crt");
        DomainCertificateRenewer files = new DomainCertificateRenewer(
                node.settings(),
                new CertificateValidator(ServerTls.Provider.AUTO, null),
                Instant::now,
                new SimpleMeterRegistry());
        HostedDomain before = hosted();
        files.renew(node.state());
        assertEquals(before, hosted(), "nothing has changed");

        Issued older = root.issue(new CertificateSpec("CN=other.example", "other.example")
                .valid(Duration.ofDays(2), Duration.ofDays(90)));
        write("a/privkey.pem", older.keyPem());
        write("a/fullchain.pem", PemText.write(older.holder()));
        files.renew(node.state());
        assertEquals(before, hosted(), "another node has a newer certificate");

        Issued newer = root.issue(
                new CertificateSpec("CN=other.example", "other.example").valid(Duration.ZERO, Duration.ofDays(90)));
        write("a/fullchain.pem", PemText.write(newer.holder()));
        files.renew(node.state());
        assertEquals("other.example", files.problems().get(0).about(), "the key still belongs to another certificate");
        write("a/privkey.pem", newer.keyPem());
        files.renew(node.state());
        assertEquals(List.of(), files.problems());
        assertEquals(
                text(PemText.write(newer.holder())),
                Objects.requireNonNull(hosted().identity()).certificate().pem());

        succeeds("xmpp multi_domain del other.example");
        assertEquals(Map.of(), node.state().domainFiles());
    }

    private HostedDomain hosted() {
        return node.settings().domains().stream()
                .filter(domain -> domain.name().equals("other.example"))
                .findFirst()
                .orElseThrow();
    }

    @Test
    void rejectsCertificateThatFailsEveryHandshake() throws Exception {
        Issued host = root.issue(new CertificateSpec("CN=Host", "host.example.com"));
        Issued issued = new TestCa("Host", host.key(), host.certificate())
                .issue(new CertificateSpec("CN=example.com", "example.com"));
        write("a.key", issued.keyPem());
        write("a.crt", PemText.write(root.certificate(), issued.holder(), host.holder()));
        fails("xmpp certs a.key a.crt");
        assertTrue(
                shown.toString()
                        .contains("clients would refuse a.crt: a trial handshake with it fails: TrustAnchor with"
                                + " subject \"CN=Host\" is not a CA certificate; nothing was changed"),
                shown.toString());
        assertEquals(LocalNodeSettings.NEW, node.state());
    }

    @Test
    void reportsMissingNames() throws Exception {
        succeeds("xmpp multi_domain add third.example");
        live("a", "example.com");
        succeeds("xmpp certs a/privkey.pem a/fullchain.pem root.crt");
        assertTrue(
                shown.toString()
                        .contains("the certificate fullchain.pem is not for xmpp1.example.com, the name of this node"),
                shown.toString());
        assertTrue(
                shown.toString()
                        .contains(
                                "the certificate fullchain.pem is not for third.example, so its clients refuse it;"
                                        + " \"xmpp multi_domain add third.example <key> <crt>\" gives the domain one of its own"),
                shown.toString());
    }

    /** The records that "dns expected" prints point to this name. */
    @Test
    void reportsMissingNameOfNodeThatHasOnlyAnAddress() throws Exception {
        node.host = null;
        live("a", "example.com");
        succeeds("xmpp certs a/privkey.pem a/fullchain.pem root.crt");
        assertTrue(
                shown.toString()
                        .contains("the certificate fullchain.pem is not for xmpp1.example.com, this node's name in"
                                + " \"trestle dns expected\""),
                shown.toString());
    }

    @Test
    void domainKeepsOnlyTheNeededCertificatesOfABundle() throws Exception {
        TestCa lower = root.intermediate("Lower");
        Issued issued = lower.issue(new CertificateSpec("CN=a", "other.example"));
        write("a.key", issued.keyPem());
        write("a.cer", issued.holder().getEncoded());
        StringBuilder all = new StringBuilder();
        for (int i = 0; i < 50; i++) {
            all.append(text(PemText.write(TestCa.root("Another " + i).certificate())));
        }
        write(
                "all.crt",
                (all + text(PemText.write(root.certificate(), lower.certificate()))).getBytes(StandardCharsets.UTF_8));
        succeeds("xmpp multi_domain add other.example a.key a.cer all.crt");
        HostedDomain added = node.settings().domains().stream()
                .filter(domain -> domain.name().equals("other.example"))
                .findFirst()
                .orElseThrow();
        HostedDomain.Identity identity = Objects.requireNonNull(added.identity());
        assertEquals("a.cer", identity.certificate().name());
        assertEquals(
                text(PemText.write(issued.holder(), lower.certificate())),
                identity.certificate().pem());
    }

    @Test
    void decryptsLocalKeyOntoTheNode() throws Exception {
        Issued issued = live("a", "example.com");
        write("privkey.pem", PemText.write(lockedKey(issued)));
        write("password", "sesame\n".getBytes(StandardCharsets.UTF_8));
        fails("xmpp certs privkey.pem a/fullchain.pem root.crt");
        assertTrue(shown.toString().contains("unlock it first: trestle pki unlock privkey.pem"), shown.toString());
        succeeds("pki unlock privkey.pem --password-file password");
        succeeds("xmpp certs privkey.pem a/fullchain.pem root.crt");
        assertNotNull(node.state().certificate());
    }

    @Test
    void unpacksPkcs12File() throws Exception {
        TestCa lower = root.intermediate("Lower");
        Issued issued = lower.issue(new CertificateSpec("CN=a", "example.com"));
        writePkcs12(issued, lower.certificate(), root.certificate());
        write("password", "sesame\n".getBytes(StandardCharsets.UTF_8));
        write("wrong", "barley\n".getBytes(StandardCharsets.UTF_8));
        fails("xmpp certs server.pfx");
        assertTrue(
                shown.toString()
                        .contains(
                                "server.pfx is a PKCS #12 file (.pfx, .p12): a key with its certificates, locked with a"
                                        + " password; unlock it first: trestle pki unlock server.pfx"),
                shown.toString());
        fails("pki unlock server.pfx --password-file wrong");
        assertTrue(shown.toString().contains("this is not the password of server.pfx"), shown.toString());
        succeeds("pki unlock server.pfx --password-file password");
        succeeds("xmpp certs server.key server.crt");
        succeeds("xmpp certs server.pfx server.pfx");
        succeeds("xmpp certs server.pfx");
        assertArrayEquals(
                node.files().read("server.crt"), installed(node.state().certificate()));
        node.files().store("server.key", PemText.write(TestCa.ec("secp256r1").getPrivate()));
        byte[] other = node.files().read("server.key");
        succeeds("pki unlock server.pfx --password-file password");
        assertArrayEquals(other, node.files().read("server.key.1"), "another key of that name is kept");
    }

    @Test
    void aRenewedPkcs12FileMustBeUnlockedAgain() throws Exception {
        write("password", "sesame\n".getBytes(StandardCharsets.UTF_8));
        Issued unrelated = root.issue(new CertificateSpec("CN=a", "example.com"));
        write("server.key", unrelated.keyPem());
        write("server.crt", PemText.write(unrelated.holder(), root.certificate()));
        succeeds("xmpp certs server.key server.crt");
        for (int year = 0; year < 2; year++) {
            Issued renewed = root.issue(new CertificateSpec("CN=a", "example.com"));
            writePkcs12(renewed, root.certificate());
            failsWith("xmpp certs server.pfx", "unlock it first");
            failsWith("xmpp certs server.pfx server.pfx", "unlock it first");
            succeeds("pki unlock server.pfx --password-file password");
            succeeds("xmpp certs server.pfx");
            assertEquals(renewed.holder(), installedLeaf());
        }
    }

    @Test
    void oneFileMayHoldAnEncryptedKeyAndItsChain() throws Exception {
        write("password", "sesame\n".getBytes(StandardCharsets.UTF_8));
        for (String name : List.of("local.pem", "local.pem", "uploaded.pem")) {
            Issued issued = root.issue(new CertificateSpec("CN=a", "example.com"));
            byte[] both = PemText.write(issued.holder(), root.certificate(), lockedKey(issued));
            if (name.equals("local.pem")) {
                write(name, both);
            } else {
                node.files().store(name, both);
            }
            failsWith("xmpp certs " + name, "unlock it first");
            succeeds("pki unlock " + name + " --password-file password");
            succeeds("xmpp certs " + name);
            assertEquals(issued.holder(), installedLeaf());
        }
        failsWith("xmpp certs local.pem root.crt", "does not belong to the certificate");
    }

    @Test
    void aKeyThatAnEarlierReleaseUnlockedIsUsed() throws Exception {
        Issued issued = live("a", "example.com");
        write("privkey.pem", PemText.write(lockedKey(issued)));
        node.files().store("privkey.pem", issued.keyPem());
        succeeds("xmpp certs privkey.pem a/fullchain.pem root.crt");
    }

    @Test
    void aPkcs12FileWithOnlyCertificatesGetsAdviceThatWorks() throws Exception {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setCertificateEntry("root", root.certificate());
        try (var out = Files.newOutputStream(folder.resolve("ca.p12"))) {
            store.store(out, "sesame".toCharArray());
        }
        write("password", "sesame\n".getBytes(StandardCharsets.UTF_8));
        live("a", "example.com");
        failsWith("xmpp certs a/privkey.pem a/fullchain.pem ca.p12", "openssl pkcs12 -in ca.p12 -nokeys");
        failsWith("pki unlock ca.p12 --password-file password", "openssl pkcs12 -in ca.p12 -nokeys");
    }

    private static Object lockedKey(Issued issued) throws Exception {
        return new JcaPKCS8Generator(
                        issued.key().getPrivate(),
                        new JceOpenSSLPKCS8EncryptorBuilder(JcaPKCS8Generator.AES_256_CBC)
                                .setProvider(new BouncyCastleProvider())
                                .setPassword("sesame".toCharArray())
                                .build())
                .generate();
    }

    private void writePkcs12(Issued issued, Certificate... issuers) throws Exception {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        store.setKeyEntry(
                "a",
                issued.key().getPrivate(),
                "sesame".toCharArray(),
                Stream.concat(Stream.of(issued.certificate()), Stream.of(issuers))
                        .toArray(Certificate[]::new));
        try (var out = Files.newOutputStream(folder.resolve("server.pfx"))) {
            store.store(out, "sesame".toCharArray());
        }
    }

    private Object installedLeaf() throws Exception {
        return new PkiFile("installed", installed(node.state().certificate()))
                .certificates()
                .get(0);
    }

    private void failsWith(String line, String text) throws IOException {
        shown.setLength(0);
        fails(line);
        assertTrue(shown.toString().contains(text), shown.toString());
    }

    @Test
    void aSingleFileMustHoldTheKeyAndTheCertificate() throws Exception {
        Issued issued = root.issue(new CertificateSpec("CN=a", "example.com", "example.net"));
        write("key", issued.keyPem());
        write("chain", PemText.write(issued.holder(), root.certificate()));
        write(
                "both",
                PemText.write(issued.holder(), root.certificate(), issued.key().getPrivate()));
        for (String command : List.of("xmpp certs", "turn certs", "xmpp multi_domain add example.net")) {
            fails(command + " key");
            assertTrue(shown.toString().contains("key holds no certificate; give"), shown.toString());
            fails(command + " chain");
            assertTrue(shown.toString().contains("chain holds no private key; give"), shown.toString());
            succeeds(command + " both");
        }
        assertNotNull(node.state().certificate());
    }

    private Issued live(String name, String host) throws Exception {
        Issued issued = root.issue(new CertificateSpec("CN=" + host, host));
        write(name + "/privkey.pem", issued.keyPem());
        write(name + "/fullchain.pem", PemText.write(issued.holder()));
        return issued;
    }

    private byte[] installed(LocalNodeSettings.Certificate certificate) throws Exception {
        return node.files()
                .installed(certificate.folder(), Role.CERTIFICATE, certificate.certificate())
                .bytes();
    }

    private void write(String name, byte[] content) throws IOException {
        Path file = folder.resolve(name);
        Files.createDirectories(Objects.requireNonNull(file.getParent()));
        Files.write(file, content);
    }

    private static String text(byte[] pem) {
        return new String(pem, StandardCharsets.US_ASCII);
    }

    private void succeeds(String line) throws IOException {
        assertEquals(0, run(line), line + "\n" + shown);
    }

    private void fails(String line) throws IOException {
        assertEquals(1, run(line), line + "\n" + shown);
    }

    private int run(String line) throws IOException {
        List<String> words = List.of(line.split(" "));
        return node.commands()
                .run(new CommandLineInvocation(words.get(0), words.subList(1, words.size())), new Operator());
    }

    /** A terminal whose working directory is the test folder, and which cannot prompt. */
    private final class Operator implements Terminal {
        @Override
        public void out(String text) {
            shown.append(text);
        }

        @Override
        public void err(String text) {
            shown.append(text);
        }

        @Override
        public byte[] file(String name) throws IOException, ConsoleException {
            if (!Files.isRegularFile(folder.resolve(name))) {
                throw new ConsoleException("there is no file " + name + " here");
            }
            return Files.readAllBytes(folder.resolve(name));
        }

        @Override
        public String localPath(String name) {
            return folder.resolve(hidden).resolve(name).toString();
        }

        @Override
        public String secret(String prompt) throws ConsoleException {
            throw new ConsoleException("there is no terminal to prompt on");
        }
    }
}
