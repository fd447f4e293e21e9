package org.trestle.testing;

import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.net.BindException;
import java.net.ConnectException;
import java.net.DatagramPacket;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.PortUnreachableException;
import java.net.Socket;
import org.junit.jupiter.api.Test;

final class RefusingPortTest {
    private static final InetAddress LOOPBACK = InetAddress.getLoopbackAddress();

    private final int port = RefusingPort.shared();

    @Test
    void refusesConnectionsAndDatagrams() throws IOException {
        assertThrows(ConnectException.class, () -> new Socket(LOOPBACK, port).close());
        try (DatagramSocket client = new DatagramSocket(0, LOOPBACK)) {
            client.setSoTimeout(60_000);
            client.connect(LOOPBACK, port);
            client.send(new DatagramPacket(new byte[1], 1));
            assertThrows(PortUnreachableException.class, () -> client.receive(new DatagramPacket(new byte[1], 1)));
        }
    }

    @Test
    void keepsOtherSocketsOffThePort() throws IOException {
        assertThrows(BindException.class, () -> new DatagramSocket(port, LOOPBACK).close());
        try (Socket other = new Socket()) {
            assertThrows(BindException.class, () -> other.bind(new InetSocketAddress(LOOPBACK, port)));
        }
    }
}
