package org.trestle.admin.ssh;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;
import org.trestle.runtime.pki.PkiDirectory;
import org.trestle.runtime.pki.PkiException;
import org.trestle.runtime.pki.PkiFileResolvingTerminal;
import org.trestle.runtime.shell.AtomicFileOutputStream;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.Terminal;

/**
 * Stores a command's output files, such as a backup, in the node's SFTP directory, because a command cannot write to
 * the disk of an SSH client. Closing it deletes the files that the command did not finish.
 */
final class CommandOutputFiles implements PkiFileResolvingTerminal.FileCreator, AutoCloseable {
    /**
     * The maximum number of stored output files. It keeps scheduled backups that are never removed from filling the
     * disk.
     */
    static final int MAX_FILES = 20;

    private final PkiDirectory area;
    private final Terminal terminal;
    private final List<OutputFile> created = new ArrayList<>();

    CommandOutputFiles(PkiDirectory area, Terminal terminal) {
        this.area = area;
        this.terminal = terminal;
    }

    @Override
    public AtomicFileOutputStream create(String name, boolean replace) throws ConsoleException {
        if (!area.isName(name)) {
            throw new ConsoleException("\"" + name + "\" is not a valid file name over SSH: use at most 100 letters, "
                    + "digits, dots, hyphens and underscores, without a directory");
        }
        if (area.has(name) && !replace) {
            throw new ConsoleException(
                    ErrorCategory.CONFLICT, name + " already exists on this node; choose another name, or add --force");
        }
        try {
            if (!area.isCommandOutput(name)
                    && area.list().stream().filter(area::isCommandOutput).count() >= MAX_FILES) {
                throw new ConsoleException(
                        ErrorCategory.CONFLICT,
                        "this node already holds " + MAX_FILES
                                + " backups and support bundles; download them, and remove them with rm in sftp");
            }
            OutputFile file = new OutputFile(name, area.temporaryFile());
            created.add(file);
            return file;
        } catch (IOException | PkiException unwritable) {
            throw unwritable(name, unwritable);
        }
    }

    private static ConsoleException unwritable(String name, Exception cause) {
        return new ConsoleException(name + " cannot be written on this node: " + cause.getMessage(), cause);
    }

    @Override
    public void close() throws IOException {
        for (OutputFile file : created) {
            file.channel.close();
            Files.deleteIfExists(file.temporaryFile);
        }
    }

    private final class OutputFile extends AtomicFileOutputStream {
        private final String name;
        private final Path temporaryFile;
        private final FileChannel channel;

        /**
         * The first write failure. It is saved for {@link #finish} to report, because callers would take an
         * {@link IOException} from a write to mean that the operator has disconnected.
         */
        private @Nullable IOException failure;

        OutputFile(String name, Path temporaryFile) throws IOException {
            this.name = name;
            this.temporaryFile = temporaryFile;
            this.channel = FileChannel.open(temporaryFile, StandardOpenOption.WRITE);
        }

        @Override
        public void write(byte[] bytes, int offset, int length) {
            ByteBuffer source = ByteBuffer.wrap(bytes, offset, length);
            try {
                while (failure == null && source.hasRemaining()) {
                    channel.write(source);
                }
            } catch (IOException unwritable) {
                failure = unwritable;
            }
        }

        @Override
        public String finish() throws IOException, ConsoleException {
            if (failure != null) {
                throw unwritable(name, failure);
            }
            try {
                channel.force(true);
                area.keepCommandOutput(temporaryFile, name);
            } catch (IOException unwritable) {
                throw unwritable(name, unwritable);
            }
            terminal.err(name + " is stored on this node; download it with sftp or scp, and then remove it\n");
            return name;
        }
    }
}
