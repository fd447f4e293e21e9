package org.trestle.node;

import java.io.FileDescriptor;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.List;
import org.trestle.base.error.FailureCauses;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.process.DataDirectoryReset;
import org.trestle.runtime.process.Programs;
import org.trestle.runtime.process.StartException;
import org.trestle.runtime.shell.NodeStartCommandHint;

/** The entry point of {@code trestle data set-aside}, which works on the data directory of a stopped node. */
public final class DataMain {
    private static final String VERB = "set-aside";
    private static final String USAGE = """
            trestle data set-aside [--config FILE] [--node DIR]
              moves the data of a stopped node into a subdirectory, so that it starts as a new node
            """;

    private DataMain() {}

    public static void main(String[] words) {
        System.exit(run(List.of(words), Programs.utf8(FileDescriptor.out), Programs.utf8(FileDescriptor.err)));
    }

    static int run(List<String> words, PrintStream out, PrintStream err) {
        if (words.contains("--help") || words.contains("-h")) {
            out.print(USAGE);
            return 0;
        }
        if (words.indexOf(VERB) != 0) {
            err.print("usage: " + USAGE);
            return 1;
        }
        try {
            Path data = directory(Programs.Arguments.of(words.subList(1, words.size()), USAGE));
            Path aside = DataDirectoryReset.setAside(data, Instant.now());
            out.println(
                    aside == null
                            ? "SUCCESS: " + data + " has no data of a node"
                            : "SUCCESS: the data is now in " + aside
                                    + ", and the node will start as a new one. Delete that directory when the cluster is complete again");
            return 0;
        } catch (ConfigurationException | StartException refused) {
            err.println("FAILURE: " + refused.getMessage());
        } catch (IOException failure) {
            err.println("FAILURE: cannot move the data aside: " + FailureCauses.describe(failure)
                    + ". Nothing was deleted; check the disk and the permissions, and repeat the command");
        }
        return 1;
    }

    /** Root's files would keep the node from starting, so only the directory's owner may change it. */
    private static Path directory(Programs.Arguments arguments)
            throws ConfigurationException, StartException, IOException {
        boolean isPackaged = arguments.config() == null
                && arguments.data() == null
                && Files.isReadable(NodeStartCommandHint.PACKAGED);
        Path data = NodeOptions.load(isPackaged ? NodeStartCommandHint.PACKAGED : arguments.config(), arguments.data())
                .node()
                .data();
        if (System.getProperty("user.name").equals("root") && Files.isDirectory(data)) {
            String owner = Files.getOwner(data).getName();
            if (!owner.equals("root")) {
                throw new StartException(
                        data + " belongs to " + owner + "; repeat the command after \"runuser -u " + owner + " --\"");
            }
        }
        return data;
    }
}
