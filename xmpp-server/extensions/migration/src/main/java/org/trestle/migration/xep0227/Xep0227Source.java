package org.trestle.migration.xep0227;

import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.migration.source.DamagedInputException;
import org.trestle.migration.source.ImportSink;
import org.trestle.migration.source.ImportSource;
import org.trestle.migration.source.InputFiles;
import org.trestle.migration.source.TrackedElement;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.shell.ConsoleException;

/** Reads the servers, hosts and users in XEP-0227 files, and follows their XInclude references (XEP-0227 5). */
public final class Xep0227Source implements ImportSource {
    public static final String NAMESPACE = "urn:xmpp:pie:0";
    public static final String SCRAM = NAMESPACE + "#scram";
    public static final String ARCHIVE = NAMESPACE + "#mam";

    /** The namespace in which an export describes what XEP-0227 lacks: rooms, groups, and the status of accounts. */
    public static final String EXTENSION = "urn:trestle:export:0";

    /**
     * Replaces {@code <host>} for the disabled accounts, whose {@code <user>} elements are in the extension's namespace too.
     * Another server would ignore a mere attribute and let them log in, and ejabberd takes every child of a host for a user.
     */
    public static final String DISABLED_HOST = "disabled-host";

    /**
     * The element for a roster without the contacts that groups have added. The standard roster, which other servers
     * read, includes those contacts and then has an attribute of this name.
     */
    public static final String OWN_ROSTER = "own-roster";

    static final String KIND = "XEP-0227";

    private static final String XINCLUDE = "http://www.w3.org/2001/XInclude";

    /**
     * The maximum nesting of XInclude references. In an export, the server's file includes a file per host, which
     * includes a file per user.
     */
    private static final int MAX_INCLUDE_DEPTH = 3;

    /** A host is the root of its file, or a child of the root. */
    private static final int MAX_HOST_DEPTH = 2;

    private interface UserReader {
        void read(XmlFile file, TrackedElement user, BareJid account) throws IOException, ConsoleException;
    }

    /** Reads a room or a group. */
    private interface ExtensionReader {
        void read(XmlFile file) throws IOException, ConsoleException;
    }

    private final InputFiles files;
    private final List<String> names;
    private final List<String> otherEntries;
    private final Set<String> opened = new HashSet<>();

    /**
     * Whether some user's vCard or private XML follows that user's PEP data. The PEP data is then read in a pass of its
     * own, because it must come last; see {@link ImportSink#pepNode}.
     */
    private boolean pepNeedsOwnPass;

    /** @param otherEntries the other paths in the directory of the documents, which are reported unless a document includes them */
    public Xep0227Source(InputFiles files, List<String> names, List<String> otherEntries) {
        this.otherEntries = List.copyOf(otherEntries);
        this.files = files;
        this.names = List.copyOf(names);
    }

    @Override
    public String format() {
        return "XEP-0227";
    }

    @Override
    public void readOwners(ImportSink sink) throws IOException, ConsoleException {
        new Pass(sink, true, (file, user, jid) -> readAccount(file, user, jid, sink), file -> {
                    if (file.tag().is("room", EXTENSION)) {
                        RoomElements.readSettings(file, sink);
                    }
                })
                .run();
        for (String path : otherEntries) {
            if (opened.stream().noneMatch(name -> path.endsWith("/") ? name.startsWith(path) : name.equals(path))) {
                sink.skipped("the file " + path, "it is neither an XEP-0227 document nor included by one");
            }
        }
    }

    @Override
    public void readData(ImportSink sink) throws IOException, ConsoleException {
        readData(sink, tag -> !pepNeedsOwnPass || !Xep0227UserReader.isPep(tag), file -> {
            if (file.tag().is("room", EXTENSION)) {
                RoomElements.readArchive(file, sink);
            } else {
                GroupElements.read(file, sink);
            }
        });
        if (pepNeedsOwnPass) {
            readData(sink, Xep0227UserReader::isPep, file -> {});
        }
    }

    private void readData(ImportSink sink, Predicate<Element> selected, ExtensionReader extensions)
            throws IOException, ConsoleException {
        new Pass(sink, false, (file, user, jid) -> new Xep0227UserReader(file, jid, sink).read(selected), extensions)
                .run();
    }

    private void readAccount(XmlFile file, TrackedElement user, BareJid jid, ImportSink sink)
            throws IOException, ConsoleException {
        Xep0227AccountReader reader = new Xep0227AccountReader(file, jid, sink);
        boolean hasPep = false;
        for (int depth = file.depth(); file.nextChild(depth); ) {
            hasPep |= Xep0227UserReader.isPep(file.tag());
            pepNeedsOwnPass |= hasPep && Xep0227UserReader.isConvertedToPep(file.tag());
            reader.readChild();
        }
        reader.finish(user);
    }

    /** One pass over all files of the export. Only the first reports what is unknown outside the users' elements. */
    private final class Pass {
        private final ImportSink sink;
        private final boolean first;
        private final UserReader users;
        private final ExtensionReader extensions;

        Pass(ImportSink sink, boolean first, UserReader users, ExtensionReader extensions) {
            this.sink = sink;
            this.first = first;
            this.users = users;
            this.extensions = extensions;
        }

        void run() throws IOException, ConsoleException {
            for (String name : names) {
                file(name, null, 0);
            }
        }

        private void skipped(String what, String reason) {
            if (first) {
                sink.skipped(what, reason);
            }
        }

        private void file(String name, @Nullable String host, int includes) throws IOException, ConsoleException {
            opened.add(name);
            try (XmlFile file = new XmlFile(name, files.openText(name), files.maxNameBytes())) {
                while (file.nextChild(0)) {
                    if (!file.tag().namespace().equals(NAMESPACE)) {
                        throw file.damaged("the root element is not in the namespace " + NAMESPACE + " of XEP-0227");
                    }
                    element(file, host, includes);
                }
            }
        }

        private void element(XmlFile file, @Nullable String host, int includes) throws IOException, ConsoleException {
            Element tag = file.tag();
            if (file.depth() <= MAX_HOST_DEPTH
                    && (tag.is("server-data", NAMESPACE)
                            || tag.is("host", NAMESPACE)
                            || tag.is(DISABLED_HOST, EXTENSION))) {
                if (first) {
                    TrackedElement attributes = new TrackedElement(tag);
                    sink.consume(KIND, file::position, attributes, () -> attributes.attribute("jid"));
                }
                for (int parent = file.depth(); file.nextChild(parent); ) {
                    element(file, tag.attribute("jid"), includes);
                }
            } else if (tag.is("include", XINCLUDE)) {
                file(included(file, tag, includes), host, includes + 1);
            } else if (tag.is("room", EXTENSION) || tag.is("group", EXTENSION)) {
                extensions.read(file);
            } else if (!tag.is("user", NAMESPACE) && !tag.is("user", EXTENSION)) {
                skipped(file.position(), "<" + tag.name() + "> is not part of XEP-0227");
            } else if (host != null
                    && tag.attribute("name") != null
                    && Jid.parse(tag.attribute("name") + "@" + host) instanceof BareJid account) {
                users.read(file, new TrackedElement(tag), account);
            } else {
                skipped(
                        "the user " + tag.attribute("name") + " (" + file.position() + ")",
                        "its name and host are not a valid address");
            }
        }

        /**
         * Returns the path of the file that an XInclude element refers to. Paths outside the export's directory are
         * rejected, so that an export cannot read the operator's other files.
         */
        private String included(XmlFile file, Element include, int includes) throws DamagedInputException {
            String path;
            try {
                URI reference = new URI(Objects.requireNonNullElse(include.attribute("href"), "")
                        .replace(" ", "%20"));
                path = reference.isAbsolute() || reference.getAuthority() != null ? "" : reference.getPath();
            } catch (URISyntaxException invalid) {
                path = "";
            }
            if (path.isEmpty()
                    || path.startsWith("/")
                    || List.of(path.split("/")).contains("..")) {
                throw file.damaged(
                        "an included file must be given by a relative path inside the directory of the export");
            }
            if (includes == MAX_INCLUDE_DEPTH) {
                throw file.damaged("files include each other more than " + MAX_INCLUDE_DEPTH + " levels deep");
            }
            return file.name().substring(0, file.name().lastIndexOf('/') + 1) + path;
        }
    }
}
