package org.trestle.deploy.bench.pause;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.deploy.bench.ServerProcess;

/**
 * Ends processes as a loss of power would: every packet to or from their TCP sockets is dropped, so their peers get no
 * acknowledgement, close or reset. The processes share the loopback addresses with the survivors, so the rules name each socket.
 * Requires root, {@code ss} and {@code nft}, and a network namespace of its own.
 */
public final class PowerLoss {
    private static final String TABLE = "table ip power-loss";

    /** Matches the local and the peer's address in a line of {@code ss}. A listening socket has no peer. */
    private static final Pattern SOCKET = Pattern.compile(
            "^\\S+ +\\d+ +\\d+ +(?:\\[::ffff:)?([\\d.]+)]?:(\\d+) +(?:(?:\\[::ffff:)?([\\d.]+)]?:(\\d+))?");

    private PowerLoss() {}

    /** Returns the command prefix that runs a program in a new network namespace with only a loopback interface. */
    public static List<String> isolation() {
        return List.of("unshare", "--net", "sh", "-ec", "ip link set lo up; exec \"$@\"", "sh");
    }

    /** Stops the processes, so that they open no further socket, drops their packets, and kills them. */
    public static void cut(List<Long> processes) throws IOException {
        signal("STOP", processes);
        try {
            List<String> rules = new ArrayList<>();
            for (String line :
                    ServerProcess.run(new ProcessBuilder("ss", "-Htanp"), "").split("\n")) {
                Matcher socket = SOCKET.matcher(line);
                if (processes.stream().anyMatch(id -> line.contains("pid=" + id + ",")) && socket.find()) {
                    rules.add(rule(socket, "s", "d"));
                    rules.add(rule(socket, "d", "s"));
                }
            }
            if (rules.isEmpty()) {
                throw new IOException("ss shows no IPv4 socket of the processes " + processes);
            }
            // On output, a dropped packet would fail the sender's system call.
            nft(TABLE + " {\nchain input {\ntype filter hook input priority 0\n" + String.join("", rules) + "}\n}\n");
        } finally {
            signal("KILL", processes);
        }
    }

    /** Lets all packets pass again. It is harmless if none is being dropped. */
    public static void restore() throws IOException {
        nft("add " + TABLE + "\ndelete " + TABLE + "\n");
    }

    /** @param own "s" for the packets that the socket sends, and "d" for those that it receives */
    private static String rule(Matcher socket, String own, String peer) {
        return end(own, socket.group(1), socket.group(2))
                + (socket.group(3) == null ? "" : end(peer, socket.group(3), socket.group(4)))
                + "drop\n";
    }

    private static String end(String side, String address, String port) {
        return (address.equals("0.0.0.0") ? "" : "ip " + side + "addr " + address + " ") + "tcp " + side + "port "
                + port + " ";
    }

    private static void nft(String script) throws IOException {
        ServerProcess.run(new ProcessBuilder("nft", "-f", "-"), script);
    }

    private static void signal(String name, List<Long> processes) throws IOException {
        ProcessBuilder kill = new ProcessBuilder("sh", "-c", "kill -" + name + " \"$@\"", "sh");
        processes.forEach(id -> kill.command().add(Long.toString(id)));
        ServerProcess.run(kill, "");
    }
}
