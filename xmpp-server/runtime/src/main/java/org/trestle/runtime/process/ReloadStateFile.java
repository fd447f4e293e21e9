package org.trestle.runtime.process;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.trestle.base.io.DurableFiles;
import org.trestle.runtime.console.DiagnosticFinding;

/**
 * Tells the doctor on the same host what a reload of a relay, an edge or a connector has left undone. These programs have no
 * console. The file has the process ID, the description and the remedy, each on a line. It is in the runtime directory of
 * the package's service, and otherwise beside the configuration file.
 */
public final class ReloadStateFile {
    private static final Logger log = LoggerFactory.getLogger(ReloadStateFile.class);
    private static final String SUFFIX = ".reload";
    private static final int MAX_BYTES = 32 << 10;

    /** The configuration files of the package's services, as if they were in their runtime directories. */
    private static final List<Path> PACKAGED = List.of(
            Path.of("/run/trestle-turn/turn.conf"),
            Path.of("/run/trestle-edge/edge.conf"),
            Path.of("/run/trestle-connector/connector.conf"));

    private final Path path;

    private ReloadStateFile(Path path) {
        this.path = path;
    }

    /** Returns the file of this process. */
    static ReloadStateFile of(Path config) {
        String runtime = System.getenv("RUNTIME_DIRECTORY");
        return new ReloadStateFile(beside(PACKAGED.stream()
                .filter(each -> String.valueOf(each.getParent()).equals(runtime))
                .findFirst()
                .orElse(config)));
    }

    private static Path beside(Path config) {
        return config.resolveSibling(config.getFileName() + SUFFIX);
    }

    void write(String description, String remedy) {
        String text = ProcessHandle.current().pid() + "\n" + description.replace('\n', ' ') + "\n" + remedy + "\n";
        try {
            DurableFiles.write(path, text.getBytes(UTF_8));
        } catch (IOException unwritable) {
            log.warn(
                    "the doctor will not show the following, because {} cannot be written: {}",
                    path,
                    unwritable.toString());
        }
    }

    void delete() {
        try {
            if (Files.exists(path)) {
                Files.delete(path);
            }
        } catch (IOException unwritable) {
            log.warn(
                    "the doctor may report an earlier reload, because {} cannot be deleted: {}",
                    path,
                    unwritable.toString());
        }
    }

    /** Returns the warnings of the package's services on this host, and of a program that runs with one of these files. */
    public static List<DiagnosticFinding> findings(Stream<Path> configs) {
        return findingsOf(Stream.concat(PACKAGED.stream(), configs));
    }

    static List<DiagnosticFinding> findingsOf(Stream<Path> configs) {
        List<DiagnosticFinding> findings = new ArrayList<>();
        for (Path file : configs.map(ReloadStateFile::beside).toList()) {
            if (!Files.isRegularFile(file, LinkOption.NOFOLLOW_LINKS)) {
                continue;
            }
            try (InputStream in = Files.newInputStream(file)) {
                List<String> lines =
                        new String(in.readNBytes(MAX_BYTES), UTF_8).lines().toList();
                if (lines.size() >= 3
                        && ProcessHandle.of(Long.parseLong(lines.get(0))).isPresent()) {
                    findings.add(new DiagnosticFinding(
                            DiagnosticFinding.Layer.MACHINE, Set.of(), lines.get(1), lines.get(2)));
                }
            } catch (IOException | NumberFormatException unreadable) {
                findings.add(DiagnosticFinding.notVerified(
                        DiagnosticFinding.Layer.MACHINE,
                        Set.of(),
                        "a reload has left something undone, but " + file + " cannot be read",
                        "read the log of that program"));
            }
        }
        return findings;
    }
}
