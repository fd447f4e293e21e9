package org.trestle.runtime.console;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;
import org.trestle.base.io.DurableFiles;
import org.trestle.base.text.TextDecoder;
import org.trestle.runtime.config.ConfigMerger;
import org.trestle.runtime.config.ConfigurationException;
import org.trestle.runtime.shell.AtomicFileOutputStream;
import org.trestle.runtime.shell.ConsoleException;

/**
 * The configuration file that an {@code init} command writes: in the node's data directory, or with {@code --output} on the
 * operator's side. The operator's edits in an existing file are kept. Its methods block.
 *
 * <p>A comment with checksums shows which generated values were edited. In a file without it, all generated values are updated, and the
 * earlier ones are kept as comments.
 */
public final class GeneratedConfigFile {
    private static final Object LOCAL_WRITES = new Object();

    private final ConsoleRequest request;
    private final String name;
    private final @Nullable AtomicFileOutputStream output;
    private final byte @Nullable [] original;
    private final ConfigMerger merger;

    /**
     * The outcome of a write.
     *
     * @param notes what has been kept, as lines for the command's result
     */
    public record Written(String path, List<String> notes) {}

    private GeneratedConfigFile(
            ConsoleRequest request, String name, @Nullable AtomicFileOutputStream output, byte @Nullable [] content)
            throws ConsoleException {
        this.request = request;
        this.name = name;
        this.output = output;
        original = content;
        try {
            merger = content == null ? ConfigMerger.empty() : ConfigMerger.of(name, content);
        } catch (ConfigurationException invalid) {
            throw refusal(String.valueOf(invalid.getMessage()), invalid);
        }
    }

    /** Reads the existing file, if there is one. Call it before any change, because it refuses a file that it cannot parse. */
    public static GeneratedConfigFile open(ConsoleRequest request, Path local) throws ConsoleException, IOException {
        String output = request.option("--output");
        if (output == null) {
            return new GeneratedConfigFile(request, local.toString(), null, readLocal(local));
        }
        boolean replaces = request.has(DataLossGuard.FORCE);
        byte[] content = replaces && !output.equals("-") ? readOutput(request, output) : null;
        return new GeneratedConfigFile(request, output, request.terminal().create(output, replaces), content);
    }

    private static byte @Nullable [] readLocal(Path file) throws ConsoleException {
        try {
            return Files.exists(file) ? Files.readAllBytes(file) : null;
        } catch (IOException unreadable) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT,
                    "the user " + System.getProperty("user.name") + " cannot read " + file
                            + ", so your options in it would be lost. Change its owner, or delete it. Nothing was changed",
                    unreadable);
        }
    }

    /** Returns null if there is no file, or if it is none of ours, which {@code --force} replaces as a whole. */
    private static byte @Nullable [] readOutput(ConsoleRequest request, String name) throws IOException {
        try {
            byte[] content = request.terminal().file(name);
            // UTF-16 without a byte order mark must be refused later, not replaced.
            return TextDecoder.decode(content).replace("\0", "").contains("trestle") ? content : null;
        } catch (ConsoleException missing) {
            return null;
        }
    }

    private ConsoleException refusal(String problem, Throwable cause) {
        return new ConsoleException(
                ErrorCategory.CONFLICT,
                name + " was not written, because your options in it would be lost: " + problem
                        + ". Correct the file, or move it away",
                cause);
    }

    public boolean isLocal() {
        return output == null;
    }

    public boolean existed() {
        return original != null;
    }

    /** Returns the items of an option in the existing file. */
    public List<String> existing(String option) {
        return Objects.requireNonNullElse(merger.existing(option), List.of());
    }

    /** Returns whether the existing file takes an option's value from the environment or from an included file. */
    public boolean isExternal(String option) {
        return merger.existing(option) == null;
    }

    /**
     * Writes the file.
     *
     * @param generated the text of a new file
     * @param requested the options that follow from the command's arguments, apart from the site
     */
    public Written write(String generated, Set<String> requested) throws ConsoleException, IOException {
        Set<String> all = new HashSet<>(requested);
        if (request.option("--site") != null) {
            all.add("trestle.site");
        }
        ConfigMerger.Result result;
        try {
            result = merger.merge(generated, all);
        } catch (ConfigurationException unsupported) {
            throw refusal(String.valueOf(unsupported.getMessage()), unsupported);
        }
        String path = store(result.text().getBytes(UTF_8));
        List<String> notes = new ArrayList<>();
        if (!result.kept().isEmpty()) {
            notes.add("kept your options: " + String.join(", ", result.kept()));
        }
        if (!result.overriding().isEmpty()) {
            notes.add("kept your values of " + String.join(", ", result.overriding())
                    + "; for the generated ones, delete their lines and repeat this command");
        }
        if (!result.replaced().isEmpty()) {
            notes.add("replaced " + String.join(", ", result.replaced())
                    + "; the earlier values are comments at the end of the file");
        }
        return new Written(path, notes);
    }

    private String store(byte[] content) throws ConsoleException, IOException {
        if (output == null) {
            synchronized (LOCAL_WRITES) {
                if (!Arrays.equals(original, readLocal(Path.of(name)))) {
                    throw new ConsoleException(
                            ErrorCategory.CONFLICT,
                            name
                                    + " was not written, because it has changed while this command ran; repeat the command");
                }
                DurableFiles.write(Path.of(name), content);
            }
            return name;
        }
        output.write(content, 0, content.length);
        return output.finish();
    }
}
