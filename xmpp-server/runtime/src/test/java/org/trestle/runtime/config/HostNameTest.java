package org.trestle.runtime.config;

import static org.junit.jupiter.api.Assertions.assertEquals;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class HostNameTest {
    @ParameterizedTest
    @CsvSource({
        "https://bücher.test, https://xn--bcher-kva.test",
        "https://Files.BÜCHER.test:8443/für?x=://ü, https://files.xn--bcher-kva.test:8443/für?x=://ü",
        "https://xn--bcher-kva.test/, https://xn--bcher-kva.test/",
        "https://[::1]:8443, https://[::1]:8443",
        "https://faß.test, https://faß.test",
        "https://bü cher$1.test, https://bü cher$1.test",
        "https://jürgen@example.test, https://jürgen@example.test"
    })
    void onlyAnUnambiguousInternationalizedHostIsConverted(String typed, String expected) {
        assertEquals(expected, HostName.asciiUrl(typed));
    }
}
