package org.trestle.runtime.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

final class NetworkInterfacesTest {
    private final NetworkInterfaces two = new NetworkInterfaces(List.of("eth0", "ens4"));

    @Test
    void lettersSelectInterfacesByPosition() {
        assertEquals("eth0", two.resolve("a"));
        assertEquals("ens4", two.resolve("B"));
        String refusal = assertThrows(IllegalArgumentException.class, () -> two.resolve("c"))
                .getMessage();
        assertTrue(refusal.contains("number 3") && refusal.contains("has only 2: eth0, ens4"), refusal);
    }

    @Test
    void otherNamesAreUnchanged() {
        assertEquals("ens4", two.resolve("ens4"));
        assertEquals("10.0.0.1", two.resolve("10.0.0.1"));
        assertEquals(
                "b",
                new NetworkInterfaces(List.of("eth0", "eth1", "b")).resolve("b"),
                "an interface may have this name");
    }

    @Test
    void thisHostHasAnInterface() throws Exception {
        assertFalse(NetworkInterfaces.ofThisHost().names().isEmpty());
    }
}
