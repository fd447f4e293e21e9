package org.trestle.runtime.ports;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.trestle.runtime.shell.ConsoleException;

final class PortCheckTest {

    @Test
    void reportsTheOwnerOfAPort() throws IOException {
        InetAddress loopback = InetAddress.getLoopbackAddress();
        try (ServerSocket taken = new ServerSocket(0, 1, loopback)) {
            ConsoleException refused = assertThrows(
                    ConsoleException.class,
                    () -> PortCheck.check(List.of(
                            new PortCheck.Port("clients", loopback, taken.getLocalPort(), "trestle.listen.client"))));
            assertEquals(
                    "port " + taken.getLocalPort()
                            + " (clients) on 127.0.0.1 is in use by this node itself: choose a free port",
                    refused.getMessage());
        }
        ProcessHandle other = ProcessHandle.current().parent().orElseThrow();
        String message = PortCheck.describeOwner(
                new PortCheck.Port("clients", loopback, 5222, "trestle.listen.client"), Optional.of(other));
        assertTrue(message.startsWith(" by process " + other.pid()), message);
        assertTrue(message.endsWith(": stop that program, or set trestle.listen.client to a free port"), message);
    }

    @Test
    void namesTheListenerOnThatAddressAndNoOther() throws IOException {
        InetAddress address = InetAddress.getByName("127.0.0.1");
        try (ServerSocket taken = new ServerSocket(0, 1, address)) {
            int number = taken.getLocalPort();
            assertTrue(owner("127.0.0.1", number).isPresent());
            assertTrue(owner("0.0.0.0", number).isPresent());
            assertEquals(Optional.empty(), owner("127.0.0.2", number));
            assertEquals(Optional.empty(), owner("::1", number));
        }
        try (ServerSocket everywhere = new ServerSocket(0)) {
            assertTrue(owner("127.0.0.2", everywhere.getLocalPort()).isPresent());
        }
    }

    private static Optional<ProcessHandle> owner(String address, int number) throws IOException {
        return PortCheck.owner(
                new PortCheck.Port("clients", InetAddress.getByName(address), number, "trestle.listen.client"));
    }

    @Test
    void reportsAddressThatTheHostLacks() throws IOException {
        InetAddress elsewhere = InetAddress.getByName("192.0.2.77");
        ConsoleException refused = assertThrows(
                ConsoleException.class,
                () -> PortCheck.check(
                        List.of(new PortCheck.Port("clients", elsewhere, 45222, "trestle.listen.client"))));
        assertEquals(
                "this host has no address 192.0.2.77: set trestle.listen.address to one of its addresses, or to 0.0.0.0",
                refused.getMessage());
    }
}
