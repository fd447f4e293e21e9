package org.trestle.runtime.ports;

import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.stream.Stream;
import org.trestle.runtime.shell.ConsoleException;

/** Checks before startup that the node's ports are free, and identifies the process that holds a port in use. */
public final class PortCheck {
    private static final String LISTENING = "0A";
    private static final int FIRST_UNPRIVILEGED = 1024;

    /**
     * The number of address bytes that /proc/net/tcp prints as one number. The byte order is the host's, which is
     * little-endian on all supported platforms.
     */
    private static final int WORD_BYTES = 4;

    private PortCheck() {}

    /**
     * A port that the node will listen on.
     *
     * @param option the configuration option that sets it
     */
    public record Port(String purpose, InetAddress address, int number, String option) {}

    public static void check(List<Port> ports) throws ConsoleException {
        for (Port port : ports) {
            try (ServerSocket socket = new ServerSocket()) {
                socket.setReuseAddress(true);
                socket.bind(new InetSocketAddress(port.address(), port.number()));
            } catch (BindException inUse) {
                throw new ConsoleException(describe(port, inUse), inUse);
            } catch (IOException unusable) {
                throw new ConsoleException(describe(port, unusable), unusable);
            }
        }
    }

    /**
     * Checks that the UDP ports are free by binding each exclusively. The TURN relay binds its port in shared mode, so
     * it would not notice another program of the same user there, and would lose half of the packets to it.
     */
    public static void checkDatagrams(List<Port> ports) throws ConsoleException {
        for (Port port : ports) {
            try (DatagramSocket socket = new DatagramSocket(null)) {
                socket.setReuseAddress(false);
                socket.bind(new InetSocketAddress(port.address(), port.number()));
            } catch (IOException unusable) {
                throw new ConsoleException(describe(port, unusable), unusable);
            }
        }
    }

    private static String describe(Port port, IOException failure) {
        String where = "port " + port.number() + " (" + port.purpose() + ") on "
                + port.address().getHostAddress();
        if (!exists(port.address())) {
            return "this host has no address " + port.address().getHostAddress()
                    + ": set trestle.listen.address to one of its addresses, or to 0.0.0.0";
        }
        if (isAddressInUse(failure)) {
            return where + " is in use" + describeOwner(port, owner(port));
        }
        if (port.number() < FIRST_UNPRIVILEGED) {
            return where + " requires root privileges: set " + port.option()
                    + " to 1024 or higher, or allow this user to bind the port";
        }
        return where + " cannot be used: " + failure.getMessage();
    }

    /**
     * Describes the owner of a port and the remedy. If the node itself owns the port, the message must not advise
     * stopping it.
     */
    static String describeOwner(Port port, Optional<ProcessHandle> owner) {
        if (owner.filter(ProcessHandle.current()::equals).isPresent()) {
            return " by this node itself: choose a free port";
        }
        String ownerText = owner.map(process -> " by process " + process.pid()
                        + process.info()
                                .command()
                                .map(command -> " (" + command + ")")
                                .orElse(""))
                .orElse("");
        return ownerText + ": stop that program, or set " + port.option() + " to a free port";
    }

    private static boolean exists(InetAddress address) {
        try (ServerSocket any = new ServerSocket(0, 1, address)) {
            return any.isBound();
        } catch (IOException exception) {
            return false;
        }
    }

    /**
     * Returns whether the failure means "address in use". The system's message is localized, so it is compared with the
     * message for a port that is known to be in use.
     */
    private static boolean isAddressInUse(IOException failure) {
        try (ServerSocket first = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                ServerSocket second = new ServerSocket()) {
            second.bind(first.getLocalSocketAddress());
            return false;
        } catch (IOException inUse) {
            return String.valueOf(inUse.getMessage()).equals(failure.getMessage());
        }
    }

    /** Returns the process that listens on the port, if this user is allowed to see it. */
    static Optional<ProcessHandle> owner(Port port) {
        String suffix = String.format(Locale.ROOT, ":%04X", port.number());
        for (String table : List.of("/proc/net/tcp", "/proc/net/tcp6")) {
            try (Stream<String> lines = Files.lines(Path.of(table))) {
                Optional<ProcessHandle> owner = lines.map(line -> line.strip().split("\\s+"))
                        .filter(describe ->
                                describe.length > 9 && describe[1].endsWith(suffix) && describe[3].equals(LISTENING))
                        .filter(describe -> overlap(describe[1].substring(0, describe[1].indexOf(':')), port.address()))
                        .map(describe -> "socket:[" + describe[9] + "]")
                        .flatMap(socket -> process(socket).stream())
                        .findFirst();
                if (owner.isPresent()) {
                    return owner;
                }
            } catch (IOException | java.io.UncheckedIOException notLinux) {
                return Optional.empty();
            }
        }
        return Optional.empty();
    }

    /**
     * Returns whether listeners on the two addresses conflict. {@code listed} is in the format of /proc/net/tcp:
     * hexadecimal 32-bit words with reversed bytes.
     */
    private static boolean overlap(String listed, InetAddress wanted) {
        byte[] address = wanted.getAddress();
        StringBuilder describe = new StringBuilder();
        for (int word = 0; word < address.length; word += WORD_BYTES) {
            for (int at = word + WORD_BYTES - 1; at >= word; at--) {
                describe.append(String.format(Locale.ROOT, "%02X", address[at]));
            }
        }
        return wanted.isAnyLocalAddress()
                || listed.chars().allMatch(digit -> digit == '0')
                || listed.endsWith(describe.toString());
    }

    private static Optional<ProcessHandle> process(String socket) {
        return ProcessHandle.allProcesses()
                .filter(process -> holds(process.pid(), socket))
                .findFirst();
    }

    private static boolean holds(long pid, String socket) {
        try (Stream<Path> files = Files.list(Path.of("/proc/" + pid + "/fd"))) {
            return files.anyMatch(file -> {
                try {
                    return Files.readSymbolicLink(file).toString().equals(socket);
                } catch (IOException thrown) {
                    return false;
                }
            });
        } catch (IOException | java.io.UncheckedIOException error) {
            return false;
        }
    }
}
