package org.trestle.deploy.bridge;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The command-line options of the failover demo and the fault tests, as {@code --name value} pairs.
 *
 * @param values the values by option name, without the dashes
 */
record Arguments(Map<String, String> values) {

    static Arguments of(String[] words, int first) {
        Map<String, String> values = new HashMap<>();
        for (int i = first; i < words.length; i += 2) {
            if (!words[i].startsWith("--") || i + 1 == words.length) {
                throw new IllegalArgumentException("expected --name value, got \"" + words[i] + "\"");
            }
            values.put(words[i].substring(2), words[i + 1]);
        }
        return new Arguments(values);
    }

    String required(String name) {
        String value = values.get(name);
        if (value == null) {
            throw new IllegalArgumentException("--" + name + " is missing");
        }
        return value;
    }

    /** Returns the addresses of the component ports, such as 127.0.0.1:5223,127.0.0.2:5223. */
    List<InetSocketAddress> nodes() {
        return addresses("nodes");
    }

    List<InetSocketAddress> addresses(String name) {
        List<InetSocketAddress> nodes = new ArrayList<>();
        for (String each : required(name).split(",", -1)) {
            int colon = each.lastIndexOf(':');
            nodes.add(new InetSocketAddress(each.substring(0, colon), Integer.parseInt(each.substring(colon + 1))));
        }
        return nodes;
    }

    /** Returns the data directories, in the order of the nodes. */
    List<Path> directories() {
        List<Path> directories = new ArrayList<>();
        for (String each : required("directories").split(",", -1)) {
            directories.add(Path.of(each));
        }
        return directories;
    }

    /** Returns the secrets of the bridges listed in {@code --bridges}. */
    Map<String, String> secrets() throws IOException {
        return secrets("bridges");
    }

    /**
     * Returns the secrets of the names listed in the given option. The credentials file has one "name secret" pair per
     * line.
     */
    Map<String, String> secrets(String option) throws IOException {
        Map<String, String> all = new HashMap<>();
        for (String line : Files.readAllLines(Path.of(required("credentials")))) {
            int space = line.indexOf(' ');
            if (space > 0) {
                all.put(line.substring(0, space), line.substring(space + 1));
            }
        }
        Map<String, String> chosen = new LinkedHashMap<>();
        for (String name : required(option).split(",", -1)) {
            String secret = all.get(name);
            if (secret == null) {
                throw new IllegalArgumentException(required("credentials") + " has no line for " + name);
            }
            chosen.put(name, secret);
        }
        return chosen;
    }
}
