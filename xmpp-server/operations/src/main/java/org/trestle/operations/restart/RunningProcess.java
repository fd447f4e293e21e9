package org.trestle.operations.restart;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.process.Programs;

/** The process of a node, as {@code /proc} describes it. */
record RunningProcess(long pid) {
    private static final String MAIN_CLASS = "org.trestle.node.Main";
    private static final Pattern SERVICE = Pattern.compile("(?m)/([^/\\n]+\\.service)$");

    /** Returns the process that has locked a data directory. Throws if that is not visible as a node. */
    static RunningProcess in(Path data) throws IOException {
        String text = Files.readString(data.resolve("lock")).strip();
        if (text.matches("\\d{1,9}")) {
            RunningProcess process = new RunningProcess(Long.parseLong(text));
            if (process.entries("cmdline").contains(MAIN_CLASS)) {
                return process;
            }
        }
        throw new IOException("its process is not visible here");
    }

    /** Returns the systemd service that contains the process. It may be that of the shell that has started the node. */
    String service() throws IOException {
        Matcher service = SERVICE.matcher(read("cgroup"));
        if (!service.find()) {
            throw new IOException("it belongs to no service");
        }
        return service.group(1);
    }

    /** Returns the check of this installation, with the file, user and variables of the process. */
    InstalledConfigCheck configCheck() throws IOException {
        List<String> words = entries("cmdline");
        Programs.Arguments given;
        try {
            given = Programs.Arguments.of(words.subList(words.indexOf(MAIN_CLASS) + 1, words.size()), "");
        } catch (ConfigurationException unknown) {
            throw new IOException(unknown.getMessage(), unknown);
        }
        Path directory = Files.readSymbolicLink(file("cwd"));
        Path config = given.config();
        Path data = given.data();
        Map<String, String> environment = new HashMap<>();
        for (String entry : entries("environ")) {
            String[] parts = entry.split("=", 2);
            environment.put(parts[0], parts.length == 2 ? parts[1] : "");
        }
        String groups = status("Groups").replace(' ', ',');
        return new InstalledConfigCheck(
                System.getProperty("trestle.home"),
                new Programs.Arguments(
                        config == null ? null : directory.resolve(config),
                        data == null ? null : directory.resolve(data)),
                environment,
                System.getProperty("user.name").equals("root")
                        ? List.of(
                                "setpriv",
                                "--reuid=" + status("Uid"),
                                "--regid=" + status("Gid"),
                                groups.isEmpty() ? "--clear-groups" : "--groups=" + groups,
                                "--no-new-privs")
                        : List.of());
    }

    /** Returns the first column of a line of the file {@code status}. */
    private String status(String name) throws IOException {
        Matcher line = Pattern.compile("(?m)^" + name + ":\\t([\\d ]*)").matcher(read("status"));
        if (!line.find()) {
            throw new IOException(file("status") + " lacks " + name);
        }
        return line.group(1).strip();
    }

    private List<String> entries(String name) throws IOException {
        return List.of(read(name).split("\0"));
    }

    private String read(String name) throws IOException {
        return new String(Files.readAllBytes(file(name)), UTF_8);
    }

    private Path file(String name) {
        return Path.of("/proc", Long.toString(pid), name);
    }
}
