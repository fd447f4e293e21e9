package org.trestle.admin.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.util.HexFormat;
import org.junit.jupiter.api.Test;
import org.trestle.admin.settings.HostedDomain.Identity;
import org.trestle.admin.settings.HostedDomain.NamedPem;

/** Every version must read and write exactly these bytes. */
final class HostedDomainTest {
    private static final NamedPem KEY = new NamedPem("k\u00e9y", "K\u00e9");
    private static final NamedPem CERTIFICATE = new NamedPem("c", "C");

    private static void is(String hex, HostedDomain domain) {
        assertEquals(hex, HexFormat.of().formatHex(domain.encode()));
        assertEquals(domain, read(hex));
    }

    private static HostedDomain read(String hex) {
        return HostedDomain.decode("a.test", HexFormat.of().parseHex(hex));
    }

    @Test
    void aDomainWithAndWithoutItsOwnCertificate() {
        is("0100", new HostedDomain("a.test", null));
        is(
                "010100046bc3a979000000034bc3a9000163000000014300",
                new HostedDomain("a.test", new Identity(KEY, CERTIFICATE, null)));
        is(
                "010100046bc3a979000000034bc3a90001630000000143010001620000000142",
                new HostedDomain("a.test", new Identity(KEY, CERTIFICATE, new NamedPem("b", "B"))));
    }

    @Test
    void aNewerRowIsServedWithTheCertificateOfTheNode() {
        assertEquals(new HostedDomain("a.test", null), read("0201"));
    }

    @Test
    void aCorruptRowIsIdentified() {
        for (String damaged : new String[] {"", "01", "01010005"}) {
            assertEquals(
                    "the row of the domain a.test is damaged: it is truncated",
                    assertThrows(IllegalStateException.class, () -> read(damaged))
                            .getMessage());
        }
    }
}
