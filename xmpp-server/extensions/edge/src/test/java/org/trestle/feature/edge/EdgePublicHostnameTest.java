package org.trestle.feature.edge;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.math.BigInteger;
import java.security.KeyPair;
import java.security.SecureRandom;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Date;
import java.util.List;
import org.bouncycastle.asn1.x500.X500Name;
import org.bouncycastle.cert.jcajce.JcaX509CertificateConverter;
import org.bouncycastle.cert.jcajce.JcaX509v3CertificateBuilder;
import org.bouncycastle.operator.jcajce.JcaContentSignerBuilder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.trestle.cluster.sim.LocalTables;
import org.trestle.net.ServerIdentity;
import org.trestle.runtime.pki.CertificateChecks;
import org.trestle.runtime.pki.Certificates;

final class EdgePublicHostnameTest {
    private static final String NAME = "join.example.net";

    /** The root is not stored, so without the flag a certificate from a private CA would seem to lack its issuer. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theStoredNameRemembersWhetherTheRootWasGiven(boolean open) throws Exception {
        Instant now = Instant.now();
        KeyPair keys = Certificates.generate(new SecureRandom());
        X509Certificate leaf = new JcaX509CertificateConverter()
                .getCertificate(new JcaX509v3CertificateBuilder(
                                new X500Name("CN=Private CA"),
                                BigInteger.ONE,
                                Date.from(now),
                                Date.from(now.plusSeconds(3600)),
                                new X500Name("CN=" + NAME),
                                keys.getPublic())
                        .build(new JcaContentSignerBuilder("SHA256withECDSA")
                                .build(Certificates.generate(new SecureRandom()).getPrivate())));
        EdgeStore store = new EdgeStore(new LocalTables());

        store.publish(EdgePublicHostname.of(
                        NAME, new ServerIdentity(keys.getPrivate(), List.of(leaf), "join.key", "join.crt", null, open)))
                .toCompletableFuture()
                .join();

        ServerIdentity presented = store.published().get(0).unpack(now);
        assertEquals(List.of(leaf), presented.chain());
        assertEquals(
                open,
                CertificateChecks.problems(presented, NAME, now).stream()
                        .anyMatch(problem -> problem.contains("issuer is missing")));
    }
}
