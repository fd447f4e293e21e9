package org.trestle.node.settings;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import org.junit.jupiter.api.Test;

final class InterfacesTest {
    private final Interfaces two = new Interfaces(List.of("eth0", "ens4"));

    @Test
    void lettersCountInterfaces() {
        assertEquals("eth0", two.named("a"));
        assertEquals("ens4", two.named("B"));
        String refusal = assertThrows(IllegalArgumentException.class, () -> two.named("c"))
                .getMessage();
        assertTrue(refusal.contains("number 3") && refusal.contains("has only 2: eth0, ens4"), refusal);
    }

    @Test
    void everythingElseIsWhatItSays() {
        assertEquals("ens4", two.named("ens4"));
        assertEquals("10.0.0.1", two.named("10.0.0.1"));
        assertEquals("b", new Interfaces(List.of("eth0", "eth1", "b")).named("b"), "an interface may be called so");
    }

    @Test
    void thisMachineHasOne() throws Exception {
        assertFalse(Interfaces.here().names().isEmpty());
    }
}
