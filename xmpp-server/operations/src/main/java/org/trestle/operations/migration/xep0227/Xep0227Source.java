package org.trestle.operations.migration.xep0227;

import java.io.IOException;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.trestle.auth.scram.ScramKey;
import org.trestle.operations.migration.source.DamagedInputException;
import org.trestle.operations.migration.source.ImportSink;
import org.trestle.operations.migration.source.ImportSource;
import org.trestle.operations.migration.source.ImportXmlElements;
import org.trestle.operations.migration.source.InputFiles;
import org.trestle.operations.migration.source.ScramCredentials;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.protocol.xml.Element;
import org.trestle.runtime.shell.ConsoleException;

/** Reads the servers, hosts and users in XEP-0227 files, and follows their XInclude references (XEP-0227 5). */
public final class Xep0227Source implements ImportSource {
    public static final String NAMESPACE = "urn:xmpp:pie:0";
    public static final String SCRAM = NAMESPACE + "#scram";
    public static final String ARCHIVE = NAMESPACE + "#mam";

    private static final String XINCLUDE = "http://www.w3.org/2001/XInclude";

    /**
     * The maximum nesting of XInclude references. In an export, the server's file includes a file per host, which
     * includes a file per user.
     */
    private static final int MAX_INCLUDE_DEPTH = 3;

    /** A host is the root of its file, or a child of the root. */
    private static final int MAX_HOST_DEPTH = 2;

    private static final int MAX_KEYS_PER_USER = 16;

    private interface UserReader {
        void read(XmlFile file, BareJid account) throws IOException, ConsoleException;
    }

    private final InputFiles files;
    private final List<String> names;

    /**
     * Whether some user's vCard or private XML follows that user's PEP data. The PEP data is then read in a pass of its
     * own, because it must come last; see {@link ImportSink#pepNode}.
     */
    private boolean pepNeedsOwnPass;

    public Xep0227Source(InputFiles files, List<String> names) {
        this.files = files;
        this.names = List.copyOf(names);
    }

    @Override
    public String format() {
        return "XEP-0227";
    }

    @Override
    public void readOwners(ImportSink sink) throws IOException, ConsoleException {
        Pass pass = new Pass((file, account) -> readCredentials(file, account, sink), sink::skipped);
        for (String name : names) {
            pass.file(name, null, 0);
        }
    }

    @Override
    public void readData(ImportSink sink) throws IOException, ConsoleException {
        if (pepNeedsOwnPass) {
            readData(sink, tag -> !Xep0227UserReader.isPep(tag));
            readData(sink, Xep0227UserReader::isPep);
        } else {
            readData(sink, tag -> true);
        }
    }

    private void readData(ImportSink sink, Predicate<Element> selected) throws IOException, ConsoleException {
        Pass pass = new Pass(
                (file, account) -> new Xep0227UserReader(file, account, sink).read(selected), (what, reason) -> {});
        for (String name : names) {
            pass.file(name, null, 0);
        }
    }

    private void readCredentials(XmlFile file, BareJid account, ImportSink sink) throws IOException, ConsoleException {
        String password = file.tag().attribute("password");
        List<ScramKey> keys = new ArrayList<>();
        boolean hasPep = false;
        for (int user = file.depth(); file.nextChild(user); ) {
            hasPep |= Xep0227UserReader.isPep(file.tag());
            pepNeedsOwnPass |= hasPep && Xep0227UserReader.isConvertedToPep(file.tag());
            if (file.tag().is("scram-credentials", SCRAM)) {
                if (keys.size() == MAX_KEYS_PER_USER) {
                    throw file.damaged("a user has more than " + MAX_KEYS_PER_USER + " SCRAM credentials");
                }
                Element credentials = file.element();
                sink.attempt(() -> "the password of " + account, () -> keys.add(key(credentials)));
            }
        }
        sink.attempt(account::toString, () -> sink.account(account, password, keys));
    }

    private static ScramKey key(Element credentials) {
        Function<String, String> value = name ->
                ImportXmlElements.required(credentials, name, SCRAM).text().strip();
        return ScramCredentials.ofBase64(
                value.apply("salt"),
                Long.parseLong(value.apply("iter-count")),
                value.apply("stored-key"),
                value.apply("server-key"));
    }

    /**
     * One pass over all files of the export. Unknown elements outside {@code <user>} are reported only in the first
     * pass.
     */
    private final class Pass {
        private final UserReader users;
        private final BiConsumer<String, String> skipped;

        Pass(UserReader users, BiConsumer<String, String> skipped) {
            this.users = users;
            this.skipped = skipped;
        }

        void file(String name, @Nullable String host, int includes) throws IOException, ConsoleException {
            try (XmlFile file = new XmlFile(name, files.open(name))) {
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
            if (file.depth() <= MAX_HOST_DEPTH && (tag.is("server-data", NAMESPACE) || tag.is("host", NAMESPACE))) {
                for (int parent = file.depth(); file.nextChild(parent); ) {
                    element(file, tag.attribute("jid"), includes);
                }
            } else if (tag.is("include", XINCLUDE)) {
                file(included(file, tag, includes), host, includes + 1);
            } else if (!tag.is("user", NAMESPACE)) {
                skipped.accept(file.position(), "<" + tag.name() + "> is not part of XEP-0227");
            } else if (host != null
                    && tag.attribute("name") != null
                    && Jid.parse(tag.attribute("name") + "@" + host) instanceof BareJid account) {
                users.read(file, account);
            } else {
                skipped.accept(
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
