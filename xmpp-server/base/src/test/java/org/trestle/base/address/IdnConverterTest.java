package org.trestle.base.address;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class IdnConverterTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            https://bücher.test | https://xn--bcher-kva.test
            https://Files.BÜCHER.test:8443/für?x=://ü | https://files.xn--bcher-kva.test:8443/für?x=://ü
            https://xn--bcher-kva.test/ | https://xn--bcher-kva.test/
            https://[::1]:8443 | https://[::1]:8443
            https://faß.test | https://faß.test
            https://bü cher$1.test | https://bü cher$1.test
            https://jürgen:Paß@bücher.test/ | https://jürgen:Paß@xn--bcher-kva.test/
            jdbc:postgresql://a.bücher.test:5432,b.bücher.test/db | jdbc:postgresql://a.xn--bcher-kva.test:5432,b.xn--bcher-kva.test/db
            """)
    void onlyTheUnambiguousHostsOfAUrlAreConverted(String typed, String expected) {
        assertEquals(expected, IdnConverter.url(typed));
    }

    @Test
    void hostsAndMailAddressesKeepTheirOtherParts() {
        assertEquals("*.xn--bcher-kva.test", IdnConverter.host("*.Bücher.test"));
        assertEquals("_xmpp-client._tcp.xn--bcher-kva.test.", IdnConverter.host("_xmpp-client._tcp.bücher.test."));
        assertEquals("xn--r8jz45g.test", IdnConverter.host("例え。test"));
        assertEquals("Ops <Ops@xn--bcher-kva.test>", IdnConverter.mailAddress("Ops <Ops@bücher.test>"));
        assertEquals(
                "xn--bcher-kva.test:5290",
                NodeAddress.parse("bücher.test", 5290).toString());
    }

    @Test
    void theRefusalOfAnAmbiguousHostSaysWhatToEnter() {
        assertEquals("https://ü:ß@a.test/ß", IdnConverter.requireAscii("https://ü:ß@a.test/ß"));
        for (String converted : List.of(IdnConverter.host("faß.test"), IdnConverter.url("ldaps://faß.test:636"))) {
            assertTrue(assertThrows(IllegalArgumentException.class, () -> IdnConverter.requireAscii(converted))
                    .getMessage()
                    .contains("xn--"));
        }
    }
}
