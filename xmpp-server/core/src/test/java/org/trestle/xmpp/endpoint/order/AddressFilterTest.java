package org.trestle.xmpp.endpoint.order;

import static org.junit.jupiter.api.Assertions.assertFalse;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.trestle.protocol.jid.Jid;

final class AddressFilterTest {
    private static final int BITS = 1 << 16;

    private static List<Jid> users(String... names) {
        return Stream.of(names).map(name -> Jid.of(name + "@example.com")).toList();
    }

    @Test
    void aMoveKeepsTheAddressesOfBothFilters() {
        AddressFilter source = new AddressFilter(BITS);
        AddressFilter target = new AddressFilter(BITS);
        source.add(users("ann", "bob"));
        target.add(users("eve"));
        assertTrue(target.containsAny(users("eve")));
        assertFalse(target.containsAny(users("ann", "bob")));

        source.moveTo(target);

        assertTrue(source.isEmpty());
        assertFalse(source.containsAny(users("ann", "bob")));
        for (String name : List.of("ann", "bob", "eve")) {
            assertTrue(target.containsAny(users(name)), name);
        }
        assertFalse(target.containsAny(users("joe")));
    }
}
