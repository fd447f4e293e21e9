package org.trestle.runtime.pki;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.trestle.runtime.shell.AtomicFileOutputStream;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.Terminal;

/**
 * A terminal that also looks up file names in the node's {@code pki} directory, whose files {@code pki list} and SFTP
 * show.
 */
public record PkiFileResolvingTerminal(Terminal terminal, PkiDirectory area, FileCreator creator) implements Terminal {

    /** Creates the files that a command writes; see {@link Terminal#create}. */
    @FunctionalInterface
    public interface FileCreator {
        AtomicFileOutputStream create(String name, boolean replace) throws IOException, ConsoleException;
    }

    /** Creates a terminal that writes the output files of commands on the operator's side and not on the node. */
    public PkiFileResolvingTerminal(Terminal terminal, PkiDirectory area) {
        this(terminal, area, terminal::create);
    }

    @Override
    public boolean isScreen() throws IOException {
        return terminal.isScreen();
    }

    @Override
    public void out(String text) throws IOException {
        terminal.out(text);
    }

    @Override
    public void live(String text) throws IOException, ConsoleException {
        terminal.live(text);
    }

    @Override
    public void err(String text) throws IOException {
        terminal.err(text);
    }

    /** Reads the operator's local file, or the node's file if there is no local one. */
    @Override
    public byte[] file(String name) throws IOException, ConsoleException {
        try {
            return terminal.file(name);
        } catch (ConsoleException failure) {
            if (!area.has(name)) {
                throw failure;
            }
            try {
                return area.read(name);
            } catch (PkiException exception) {
                throw failure;
            }
        }
    }

    @Override
    public @Nullable List<String> list(String name) throws IOException, ConsoleException {
        return terminal.list(name);
    }

    @Override
    public InputStream open(String name) throws IOException, ConsoleException {
        try {
            return terminal.open(name);
        } catch (ConsoleException failure) {
            if (!area.has(name)) {
                throw failure;
            }
            try {
                return Files.newInputStream(area.path(name));
            } catch (PkiException | IOException exception) {
                throw failure;
            }
        }
    }

    @Override
    public AtomicFileOutputStream create(String name, boolean replace) throws IOException, ConsoleException {
        return creator.create(name, replace);
    }

    /**
     * Returns the path of the operator's local file, even if this node cannot read it. If there is no local file,
     * returns the path of the file with that name in the node's {@code pki} directory.
     */
    @Override
    public @Nullable String localPath(String name) {
        if (!area.has(name) || operatorHas(name)) {
            return terminal.localPath(name);
        }
        try {
            return area.path(name).toString();
        } catch (PkiException noName) {
            return null;
        }
    }

    @Override
    public String variable(String name) throws IOException, ConsoleException {
        return terminal.variable(name);
    }

    @Override
    public String secret(String prompt) throws IOException, ConsoleException {
        return terminal.secret(prompt);
    }

    @Override
    public @Nullable String suppliedSecret(String option) throws ConsoleException {
        return terminal.suppliedSecret(option);
    }

    /** Asks the operator's side, because the node may have no access to the operator's directory. */
    private boolean operatorHas(String name) {
        try {
            terminal.file(name);
            return true;
        } catch (IOException | ConsoleException missing) {
            return false;
        }
    }
}
