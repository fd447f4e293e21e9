package org.trestle.runtime.shell;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.AccessDeniedException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads files on the operator's side, with the operator's permissions and working directory. */
final class OperatorFileReader {
    /** The maximum number of bytes that are read at once from a file that may not fit into memory. */
    static final int CHUNK_BYTES = 1 << 20;

    private OperatorFileReader() {}

    static byte[] read(String name) throws TerminalException {
        byte[] content;
        try {
            if (name.equals("-")) {
                content = System.in.readNBytes(ConsoleFrames.MAX_FRAME_BYTES + 1);
            } else {
                Path path = Path.of(name);
                if (Files.isDirectory(path)) {
                    throw new TerminalException(name.concat(" is a directory, not a file"));
                }
                if (Files.size(path) > ConsoleFrames.MAX_FRAME_BYTES) {
                    throw new TerminalException(name.concat(" is larger than 16 MiB"));
                }
                content = Files.readAllBytes(path);
            }
        } catch (NoSuchFileException missing) {
            throw new TerminalException("there is no file ".concat(name).concat(" here"), missing);
        } catch (AccessDeniedException denied) {
            throw new TerminalException("no permission to read ".concat(name), denied);
        } catch (IOException unreadable) {
            throw new TerminalException(
                    name.concat(" cannot be read: ").concat(String.valueOf(unreadable.getMessage())), unreadable);
        }
        if (content.length > ConsoleFrames.MAX_FRAME_BYTES) {
            throw new TerminalException("standard input is larger than 16 MiB");
        }
        return content;
    }

    /**
     * Lists a directory as a sequence of names, each followed by a zero byte. Returns a single slash if {@code name} is
     * not a directory.
     */
    static byte[] list(String name) throws TerminalException {
        Path path = Path.of(name);
        if (!Files.isDirectory(path)) {
            return new byte[] {'/'};
        }
        StringBuilder names = new StringBuilder();
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(path)) {
            for (Path entry : entries) {
                names.append(entry.getFileName()).append(Files.isDirectory(entry) ? "/\0" : "\0");
            }
        } catch (AccessDeniedException denied) {
            throw new TerminalException("no permission to read ".concat(name), denied);
        } catch (IOException unreadable) {
            throw new TerminalException(
                    name.concat(" cannot be read: ").concat(String.valueOf(unreadable.getMessage())), unreadable);
        }
        return names.toString().getBytes(StandardCharsets.UTF_8);
    }

    /** Decodes the result of {@link #list} for {@link Terminal#list}. */
    static @Nullable List<String> names(byte[] listing) {
        String text = new String(listing, StandardCharsets.UTF_8);
        return text.equals("/")
                ? null
                : Arrays.stream(text.split("\0"))
                        .filter(name -> !name.isEmpty())
                        .sorted()
                        .toList();
    }

    /** Returns a chunk of a file that may be large, or an empty array at the end of the file. */
    static byte[] chunk(String name, long from) throws TerminalException {
        Path path = Path.of(name);
        if (Files.isDirectory(path)) {
            throw new TerminalException(name.concat(" is a directory, not a file"));
        }
        try (FileChannel file = FileChannel.open(path, StandardOpenOption.READ)) {
            ByteBuffer chunk = ByteBuffer.allocate((int) Math.max(0, Math.min(CHUNK_BYTES, file.size() - from)));
            int read = 0;
            while (chunk.hasRemaining() && read >= 0) {
                read = file.read(chunk, from + chunk.position());
            }
            return Arrays.copyOf(chunk.array(), chunk.position());
        } catch (NoSuchFileException missing) {
            throw new TerminalException("there is no file ".concat(name).concat(" here"), missing);
        } catch (AccessDeniedException denied) {
            throw new TerminalException("no permission to read ".concat(name), denied);
        } catch (IOException unreadable) {
            throw new TerminalException(
                    name.concat(" cannot be read: ").concat(String.valueOf(unreadable.getMessage())), unreadable);
        }
    }
}
