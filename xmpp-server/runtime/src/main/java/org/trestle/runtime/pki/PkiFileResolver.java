package org.trestle.runtime.pki;

import java.io.IOException;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeSet;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.trestle.base.error.ErrorCategory;
import org.trestle.runtime.pki.PkiDirectory.Role;
import org.trestle.runtime.settings.LocalNodeSettings;
import org.trestle.runtime.shell.ConsoleException;
import org.trestle.runtime.shell.Terminal;

/** Resolves a file name that an operator gave: first among the operator's local files, then on the node. */
public final class PkiFileResolver {
    private final PkiDirectory area;
    private final Supplier<LocalNodeSettings> state;

    /** @param state supplies the node's current state, which names the files that XMPP and the relay use */
    public PkiFileResolver(PkiDirectory area, Supplier<LocalNodeSettings> state) {
        this.area = area;
        this.state = state;
    }

    /** Returns the node's {@code pki} directory. */
    public PkiDirectory area() {
        return area;
    }

    /** Finds a file. The result's name has no directory part. */
    public PkiFile find(Terminal terminal, String name) throws IOException, ConsoleException {
        try {
            return new PkiFile(
                    name.substring(name.lastIndexOf('/') + 1), terminal.file(name), terminal.localPath(name));
        } catch (ConsoleException failure) {
            PkiFile kept = kept(name);
            if (kept == null) {
                throw new ConsoleException(
                        ErrorCategory.MISSING,
                        failure.getMessage() + (name.contains("/") ? "" : ", nor is it on the node (\"pki list\")"),
                        failure);
            }
            return kept;
        }
    }

    private @Nullable PkiFile kept(String name) throws ConsoleException {
        try {
            return onNode(name);
        } catch (PkiException unreadable) {
            throw new ConsoleException(String.valueOf(unreadable.getMessage()), unreadable);
        }
    }

    /** Returns the names of all files on the node. */
    public List<String> names() throws PkiException {
        TreeSet<String> names = new TreeSet<>(area.list());
        names.addAll(installed().keySet());
        return List.copyOf(names);
    }

    @Nullable
    public PkiFile onNode(String name) throws PkiException {
        return area.has(name)
                ? new PkiFile(name, area.read(name), area.path(name).toString())
                : installed().get(name);
    }

    /**
     * Returns the installed key and certificate files of XMPP and the TURN relay, by name. If two different files have
     * the same name, one is prefixed with its service, as in {@code turn/fullchain.pem}.
     */
    private Map<String, PkiFile> installed() throws PkiException {
        Map<String, PkiFile> found = new LinkedHashMap<>();
        add(found, area, "xmpp/", state.get().certificate());
        add(found, area, "turn/", state.get().turn().certificate());
        return found;
    }

    private static void add(
            Map<String, PkiFile> found,
            PkiDirectory area,
            String prefix,
            LocalNodeSettings.@Nullable Certificate installed)
            throws PkiException {
        if (installed == null || installed.folder() == null) {
            return;
        }
        add(found, area, prefix, area.installed(installed.folder(), Role.KEY, installed.key()));
        add(found, area, prefix, area.installed(installed.folder(), Role.CERTIFICATE, installed.certificate()));
        if (installed.bundle() != null) {
            add(found, area, prefix, area.installed(installed.folder(), Role.BUNDLE, installed.bundle()));
        }
    }

    private static void add(Map<String, PkiFile> found, PkiDirectory area, String prefix, PkiFile file)
            throws PkiException {
        PkiFile other = area.has(file.name())
                ? new PkiFile(file.name(), area.read(file.name()))
                : found.getOrDefault(file.name(), file);
        boolean same = Arrays.equals(other.bytes(), file.bytes());
        found.put(same ? file.name() : prefix + file.name(), file);
    }
}
