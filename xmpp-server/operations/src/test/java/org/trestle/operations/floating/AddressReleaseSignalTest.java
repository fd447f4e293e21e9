package org.trestle.operations.floating;

import static org.junit.jupiter.api.Assertions.assertThrows;

import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class AddressReleaseSignalTest {
    @Test
    void theSocketExistsOnlyWhileTheAddressShouldMove() throws Exception {
        AddressReleaseSignal signal = new AddressReleaseSignal();
        InetSocketAddress endpoint;
        try (DatagramSocket other = new DatagramSocket(0, InetAddress.getLoopbackAddress())) {
            endpoint = new InetSocketAddress(other.getLocalAddress(), other.getLocalPort());
            signal.set(Set.of(endpoint)); // A port that is in use does not fail the drain.
            signal.set(Set.of());
        }

        signal.set(Set.of(endpoint));
        assertThrows(BindException.class, () -> new DatagramSocket(endpoint).close());
        signal.set(Set.of());
        new DatagramSocket(endpoint).close();
    }
}
