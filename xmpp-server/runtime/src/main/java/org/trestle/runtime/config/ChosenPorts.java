package org.trestle.runtime.config;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.io.DurableFiles;

/**
 * Chooses the ports of the listeners whose option is 0. That happens while the options are read, so redirects, advertised relays
 * and checks see only real ports. Thread-safe.
 *
 * <p>A node closes its XMPP ports whenever it refuses connections. Each chosen port therefore stays bound by a TCP socket that
 * never listens. Linux then gives it to no other request for a free port, but lets the listener bind it with {@code SO_REUSEADDR}.
 */
public final class ChosenPorts {
    private static final Logger log = LoggerFactory.getLogger(ChosenPorts.class);
    private static final String FILE = "ports";

    /** The system chooses a free TCP port, which can be in use for UDP. */
    private static final int MAX_CANDIDATES = 20;

    private final Object lock = new Object();
    private final Map<String, Integer> chosen = new LinkedHashMap<>();
    private final Map<String, Integer> previous = new LinkedHashMap<>();
    private final List<Socket> reservations = new ArrayList<>();
    private Predicate<String> isFixed = _ -> false;

    /**
     * Prefers the ports that an earlier process has {@linkplain #save saved}, as long as they are free.
     *
     * @param isFixed whether other programs have stored the port of an option, which is then kept even if it is in use
     */
    public void restore(Path data, Predicate<String> isFixed) throws ConfigurationException {
        Path file = data.resolve(FILE);
        if (!Files.isReadable(file)) {
            return;
        }
        synchronized (lock) {
            this.isFixed = isFixed;
            try {
                for (String line : Files.readAllLines(file, UTF_8)) {
                    String[] parts = line.split(" = ", -1);
                    int port = parts.length == 2 && parts[1].matches("\\d{1,5}") ? Integer.parseInt(parts[1]) : 0;
                    if (port < 1 || port > 65535) {
                        throw new IOException("a line has no port");
                    }
                    previous.put(parts[0], port);
                }
            } catch (IOException damaged) {
                throw new ConfigurationException("cannot read the chosen ports from " + file + ": "
                        + damaged.getMessage() + "; correct the file, or delete it to choose new ports");
            }
        }
    }

    /** Records the ports for the next start, and logs them. No other process may be using the directory. */
    public void save(Path data) throws IOException {
        synchronized (lock) {
            chosen.forEach((option, port) -> log.info("chose port {} for {}", port, option));
            if (chosen.equals(previous)) {
                return;
            }
            DurableFiles.write(
                    data.resolve(FILE),
                    chosen.entrySet().stream()
                            .map(each -> each.getKey() + " = " + each.getValue() + "\n")
                            .collect(Collectors.joining())
                            .getBytes(UTF_8));
        }
    }

    /** Returns the ports by the names of their options. */
    public Map<String, Integer> byOption() {
        synchronized (lock) {
            return new LinkedHashMap<>(chosen);
        }
    }

    /** Returns the port of an option, which is the same for every call. */
    int of(String option) throws IOException {
        synchronized (lock) {
            Integer port = chosen.get(option);
            if (port == null) {
                port = choose(option);
                chosen.put(option, port);
            }
            return port;
        }
    }

    private int choose(String option) throws IOException {
        Integer former = previous.get(option);
        if (former != null && (reserve(former) != 0 || isFixed.test(option))) {
            return former;
        }
        for (int i = 0; i < MAX_CANDIDATES; i++) {
            int port = reserve(0);
            if (port != 0 && !previous.containsValue(port)) {
                return port;
            }
        }
        throw new IOException("no port is free for both TCP and UDP");
    }

    /** Returns the reserved port, or 0 if it is in use. */
    private int reserve(int wanted) throws IOException {
        Socket reservation = new Socket();
        try {
            reservation.setReuseAddress(true);
            reservation.bind(new InetSocketAddress(wanted));
            new DatagramSocket(reservation.getLocalPort()).close();
        } catch (BindException inUse) {
            reservation.close();
            return 0;
        }
        reservations.add(reservation);
        return reservation.getLocalPort();
    }
}
