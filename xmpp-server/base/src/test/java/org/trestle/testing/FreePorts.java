package org.trestle.testing;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.ThreadLocalRandom;

/** Finds ports on the loopback address, below the ephemeral ones. */
public final class FreePorts {
    private FreePorts() {}

    /** Returns the first of {@code count} consecutive free ports. */
    public static int firstOf(int count) throws IOException {
        for (int attempt = 0; ; attempt++) {
            int port = ThreadLocalRandom.current().nextInt(20_000, 30_000);
            try {
                for (int i = 0; i < count; i++) {
                    new ServerSocket(port + i, 1, InetAddress.getLoopbackAddress()).close();
                }
                return port;
            } catch (IOException taken) {
                if (attempt == 20) {
                    throw taken;
                }
            }
        }
    }
}
