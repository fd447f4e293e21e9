package org.trestle.deploy.bench.server;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.deploy.bridge.NodeConsoleSocketClient;

/**
 * Runs console commands on the members of a cluster, which are counted from 0.
 *
 * @param directories the data directory of each member
 */
public record ClusterConsole(List<Path> directories) {
    private static final Pattern TOKEN = Pattern.compile("(trestle-[A-Za-z0-9_-]+)");
    private static final Pattern TERM = Pattern.compile("\"term\":(\\d+)");

    /** Returns the output of a command. Throws if the command fails. */
    public String run(int member, String... words) throws IOException {
        return run("xmpp", member, words);
    }

    /** Runs a command of another program than {@code xmpp}. */
    public String run(String program, int member, String... words) throws IOException {
        NodeConsoleSocketClient.Answer answer =
                NodeConsoleSocketClient.execute(program, directories.get(member), words);
        if (!answer.success()) {
            throw new IOException(
                    directories.get(member) + ": " + String.join(" ", words) + " failed: " + answer.text());
        }
        return answer.text();
    }

    /** Sets the domain, and lets the other members, if there are any, join the first one. */
    public void form(String domain, String firstAddress) throws IOException {
        run(0, "domain", domain);
        if (directories.size() > 1) {
            run(0, "cluster", "initialize");
        }
        for (int member = 1; member < directories.size(); member++) {
            join(member, firstAddress);
        }
    }

    void join(int member, String firstAddress) throws IOException {
        run(member, "cluster", "join", firstAddress, find(TOKEN, run(0, "cluster", "invite")), "--force");
    }

    /** Waits until the first {@code nodes} members accept archived messages, which a node that has just joined may refuse. */
    public void prepareArchives(int nodes) throws IOException {
        // The quota determines each sender's daily limit, which a fast machine could otherwise reach.
        run(0, "store", "limits", "--archive", "64G");
        long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        for (int node = 0; node < nodes; node++) {
            while (!run(node, "store", "status", "--json").contains("\"acceptsData\":true")) {
                if (System.nanoTime() > deadline) {
                    throw new IOException("the store accepts no data: " + run(node, "store", "status"));
                }
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(200));
            }
        }
    }

    public int leader() throws IOException {
        for (int member = 0; member < directories.size(); member++) {
            if (status(member).contains("\"state\":\"LEADER\"")) {
                return member;
            }
        }
        throw new IOException("the cluster has no leader");
    }

    /** Returns the highest Raft term that a member knows. */
    public long term() throws IOException {
        long term = 0;
        for (int member = 0; member < directories.size(); member++) {
            term = Math.max(term, Long.parseLong(find(TERM, status(member))));
        }
        return term;
    }

    private String status(int member) throws IOException {
        return run(member, "cluster", "status", "--json");
    }

    private static String find(Pattern pattern, String output) throws IOException {
        Matcher found = pattern.matcher(output);
        if (!found.find()) {
            throw new IOException("the console's answer lacks " + pattern + ": " + output);
        }
        return found.group(1);
    }
}
