package org.trestle.operations.restart;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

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
