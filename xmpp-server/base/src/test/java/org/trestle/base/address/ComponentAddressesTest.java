package org.trestle.base.address;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class ComponentAddressesTest {
    @Test
    void anAddressHasAtMostOneOwner() {
        Set<String> served = Set.of("chat.example.org", "example.com", "sub.example.com");
        Set<String> names =
                Set.of("irc", "rooms", "sub", "irc.example.org", "irc.example.com", "rooms.sms.example.com");
        String cases = """
                irc.chat.example.org irc
                irc.example.org irc.example.org
                irc.example.com irc.example.com
                rooms.sms.example.com rooms.sms.example.com
                unknown.example.com unknown
                rooms.example.org null
                rooms.fax.example.com null
                irc.example.org.example.com null
                sub.example.com null
                irc null
                """;
        for (String line : cases.lines().toList()) {
            String address = line.split(" ", 2)[0];
            assertEquals(line, address + " " + ComponentAddresses.nameOf(address, names::contains, served::contains));
        }
    }

    @Test
    void theServerIsTheNearestDomainAboveOrElseBeside() {
        List<String> served = List.of("meet.example.org", "chat.example.org", "example.com", "a.sms.example.com");
        String cases = """
                cb1.chat.example.org chat.example.org
                rooms.sms.example.com example.com
                x.y.a.sms.example.com a.sms.example.com
                irc.example.org chat.example.org
                rooms.irc.example.org chat.example.org
                irc.com example.com
                irc.other.com other.com
                example.org org
                irc irc
                """;
        for (String line : cases.lines().toList()) {
            String address = line.split(" ", 2)[0];
            assertEquals(line, address + " " + ComponentAddresses.serverOf(address, served, "example.com"));
        }
        assertEquals("meet.example.org", ComponentAddresses.serverOf("irc.example.org", served, "meet.example.org"));
    }
}
