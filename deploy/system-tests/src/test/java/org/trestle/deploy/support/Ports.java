package org.trestle.deploy.support;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.util.List;
import java.util.Random;

/** Finds free ports. Concurrent test JVMs use separate ranges, all below the nodes' relay ports. */
public final class Ports {
    private static final int FIRST = 10_000;
    private static final int EACH = 2_000;
    private static final int FORK = Integer.parseInt(System.getProperty("trestle.fork", "1")) % 5;

    private Ports() {}

    /** Returns the first of {@code count} consecutive ports that are free for TCP and UDP on all given addresses. */
    public static int free(int count, List<String> addresses) throws IOException {
        Random random = new Random();
        for (int attempt = 0; attempt < 50; attempt++) {
            int base = FIRST + FORK * EACH + random.nextInt(EACH / count) * count;
            if (free(base, count, addresses)) {
                return base;
            }
        }
        throw new IOException("no free ports between " + (FIRST + FORK * EACH) + " and " + (FIRST + (FORK + 1) * EACH));
    }

    private static boolean free(int base, int count, List<String> addresses) {
        for (String address : addresses) {
            for (int port = base; port < base + count; port++) {
                InetSocketAddress at = new InetSocketAddress(address, port);
                try (ServerSocket stream = new ServerSocket();
                        DatagramSocket datagrams = new DatagramSocket(at)) {
                    stream.setReuseAddress(true);
                    stream.bind(at);
                } catch (IOException taken) {
                    return false;
                }
            }
        }
        return true;
    }
}
