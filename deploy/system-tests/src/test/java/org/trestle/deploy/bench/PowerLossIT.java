package org.trestle.deploy.bench;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import java.io.IOException;
import java.net.ConnectException;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.trestle.deploy.bench.pause.PowerLoss;
import org.trestle.deploy.support.Programs;
import org.trestle.deploy.support.Shell;

/** The peers of a process that has lost power get neither a close nor a reset, and the other connections keep working. */
@Tag("system")
final class PowerLossIT {
    /** The ports are free, because the processes have a network namespace of their own. */
    private static final InetSocketAddress SURVIVOR = new InetSocketAddress("127.0.0.1", 5001);

    private static final InetSocketAddress VICTIM = new InetSocketAddress("127.0.0.2", 5001);

    /** A close or a reset would already have arrived, so a slow host needs no more time. */
    private static final int SILENCE_MILLIS = 300;

    @Test
    void thePeersOfTheProcessHearNothing() throws Exception {
        Programs.need("unshare", "ip", "ss", "nft");
        List<String> command = new ArrayList<>(PowerLoss.isolation());
        command.addAll(java("survivor"));
        Shell.run(command.toArray(String[]::new));
    }

    private static List<String> java(String role) {
        return List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-cp",
                System.getProperty("java.class.path"),
                PowerLossIT.class.getName(),
                role);
    }

    public static void main(String[] role) throws Exception {
        if (role[0].equals("survivor")) {
            observe();
            return;
        }
        try (ServerSocket listener = listen(VICTIM);
                Socket outgoing = connect(SURVIVOR);
                Socket incoming = listener.accept()) {
            incoming.getOutputStream().write(1);
            outgoing.getInputStream().read();
        }
    }

    private static void observe() throws Exception {
        try (ServerSocket listener = listen(SURVIVOR)) {
            Process victim = new ProcessBuilder(java("victim")).inheritIO().start();
            try (Socket fromVictim = listener.accept();
                    Socket toVictim = connect(VICTIM)) {
                assertEquals(1, toVictim.getInputStream().read());
                PowerLoss.cut(List.of(victim.pid()));
                victim.waitFor();
                for (Socket socket : List.of(fromVictim, toVictim)) {
                    socket.getOutputStream().write(1);
                    socket.setSoTimeout(SILENCE_MILLIS);
                    assertThrows(SocketTimeoutException.class, socket.getInputStream()::read);
                }
                try (Socket attempt = new Socket()) {
                    assertThrows(SocketTimeoutException.class, () -> attempt.connect(VICTIM, SILENCE_MILLIS));
                }
                connect(SURVIVOR).close();
                PowerLoss.restore();
                assertThrows(ConnectException.class, () -> connect(VICTIM));
            } finally {
                victim.destroyForcibly();
            }
        }
    }

    private static ServerSocket listen(InetSocketAddress address) throws IOException {
        ServerSocket listener = new ServerSocket(address.getPort(), 0, address.getAddress());
        listener.setSoTimeout(60_000);
        return listener;
    }

    private static Socket connect(InetSocketAddress address) throws IOException {
        return new Socket(address.getAddress(), address.getPort());
    }
}
