package org.trestle.migration.prosody;

import java.io.IOException;
import java.net.URLDecoder;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;
import org.trestle.feature.imports.ImportMemory;
import org.trestle.feature.imports.ImportedGroup;
import org.trestle.migration.source.ByteScanner;
import org.trestle.migration.source.ImportSink;
import org.trestle.migration.source.ImportSource;
import org.trestle.migration.source.ImportXmlElements;
import org.trestle.migration.source.InputFiles;
import org.trestle.migration.source.LuaOrErlangValue;
import org.trestle.protocol.jid.BareJid;
import org.trestle.protocol.jid.Jid;
import org.trestle.runtime.shell.ConsoleException;

/** Reads Prosody's data directory, in which the file {@code HOST/STORE/USER.dat} or {@code .list} holds one user's part of one store. */
public final class ProsodySource implements ImportSource {
    private static final String PEP_ITEMS_PREFIX = "pep_";
    private static final Set<String> OWNER_STORES = Set.of("accounts", "config");

    /** Prosody's stores for indexes and transient state, which hold no user data. */
    private static final Set<String> INTERNAL_STORES = Set.of(
            "archive_cleanup",
            "muc_log_cleanup",
            "state",
            "persistent",
            "smacks_h",
            "cron",
            "skeletons",
            "upload_stats");

    /** The stores of mod_groups_internal, whose files are named after the IDs of groups. */
    private static final String GROUP_NAMES = "group_info";

    private static final String GROUP_MEMBERS = "groups";

    private interface RecordHandler {
        void accept(BareJid owner, LuaOrErlangValue record) throws ConsoleException;
    }

    private interface FileHandler {
        void accept(String key, LuaOrErlangValue record) throws ConsoleException;
    }

    private record StoreDirectory(String path, String host, String name) {}

    private final InputFiles files;
    private final List<StoreDirectory> stores = new ArrayList<>();

    /** The files outside the stores' directories, such as the data that belongs to a host as a whole. */
    private final List<String> otherFiles = new ArrayList<>();

    private ProsodySource(InputFiles files) {
        this.files = files;
    }

    /**
     * Returns a source that reads the given Prosody data directory, or null if the directory contains no Prosody data.
     */
    public static @Nullable ProsodySource find(InputFiles files, String directory)
            throws IOException, ConsoleException {
        ProsodySource source = new ProsodySource(files);
        for (String host : source.subdirectories(directory)) {
            for (String store : source.subdirectories(directory + "/" + host)) {
                source.stores.add(
                        new StoreDirectory(directory + "/" + host + "/" + store, decode(host), decode(store)));
            }
        }
        boolean found = source.stores.stream()
                .anyMatch(store ->
                        OWNER_STORES.contains(store.name()) || store.name().equals("roster"));
        return found ? source : null;
    }

    /** Returns the names of the subdirectories, and adds the other entries to {@link #otherFiles}. */
    private List<String> subdirectories(String directory) throws IOException, ConsoleException {
        List<String> names = new ArrayList<>();
        for (String entry : entries(files, directory)) {
            if (entry.endsWith("/")) {
                names.add(entry.substring(0, entry.length() - 1));
            } else {
                otherFiles.add(directory + "/" + entry);
            }
        }
        return names;
    }

    private static List<String> entries(InputFiles files, String directory) throws IOException, ConsoleException {
        return Objects.requireNonNullElse(files.list(directory), List.of());
    }

    /** Decodes a file name, in which Prosody percent-encodes all characters other than letters and digits. */
    private static String decode(String fileName) {
        return URLDecoder.decode(
                fileName.replaceAll("%(?!\\p{XDigit}{2})", "%25").replace("+", "%2b"), StandardCharsets.UTF_8);
    }

    @Override
    public String format() {
        return "Prosody's data directory";
    }

    @Override
    public void readOwners(ImportSink sink) throws IOException, ConsoleException {
        ProsodyRecords records = new ProsodyRecords(sink);
        for (StoreDirectory store : stores) {
            if (store.name().equals("accounts")) {
                read(store, sink, records::account);
            } else if (store.name().equals("config")) {
                read(store, sink, new ProsodyRooms(sink, store(store.host(), "muc_log") != null)::room);
            }
        }
    }

    /**
     * Passes the data of all stores to the sink. The PEP nodes and then their items come last, as
     * {@link ImportSink#pepNode} requires.
     */
    @Override
    public void readData(ImportSink sink) throws IOException, ConsoleException {
        ProsodyRecords records = new ProsodyRecords(sink);
        List<StoreDirectory> ordered = new ArrayList<>(stores);
        ordered.sort(Comparator.comparing((StoreDirectory store) -> store.name().startsWith(PEP_ITEMS_PREFIX))
                .thenComparing(store -> store.name().equals("pep")));
        for (StoreDirectory store : ordered) {
            RecordHandler handler = handler(records, store.name());
            if (handler != null) {
                read(store, sink, handler);
            } else if (store.name().equals(GROUP_NAMES)) {
                readGroups(store, sink);
            } else if (INTERNAL_STORES.contains(store.name())) {
                sink.leftOut("stores", store.name());
            } else if (!OWNER_STORES.contains(store.name())
                    && !(store.name().equals(GROUP_MEMBERS) && store(store.host(), GROUP_NAMES) != null)) {
                sink.skipped("the store " + store.name() + " of " + store.host(), ImportXmlElements.UNSUPPORTED_DATA);
            }
        }
        otherFiles.forEach(path -> reportOtherFile(path, sink));
    }

    private static void reportOtherFile(String path, ImportSink sink) {
        String name = decode(path.substring(path.lastIndexOf('/') + 1));
        String store = name.replaceFirst("\\.(dat|list|lidx)$", "");
        if (INTERNAL_STORES.contains(store)) {
            sink.leftOut("stores", store);
        } else if (name.equals("prosody.pid") || name.equals("prosody.sock")) {
            sink.leftOut("files", name);
        } else {
            sink.skipped(
                    "the file " + path,
                    name.endsWith(".sqlite")
                            ? "convert an SQL database with prosody-migrator, and import the result"
                            : ImportXmlElements.UNSUPPORTED_DATA);
        }
    }

    private @Nullable StoreDirectory store(String host, String name) {
        return stores.stream()
                .filter(store -> store.host().equals(host) && store.name().equals(name))
                .findFirst()
                .orElse(null);
    }

    private void readGroups(StoreDirectory names, ImportSink sink) throws IOException, ConsoleException {
        Map<String, List<String>> members = new TreeMap<>();
        StoreDirectory memberStore = store(names.host(), GROUP_MEMBERS);
        if (memberStore != null) {
            readFiles(memberStore, sink, (id, users) -> {
                List<String> jids = users.keys().stream()
                        .map(user -> user + "@" + names.host())
                        .toList();
                sink.memory().retain(ImportMemory.OBJECT_BYTES, jids.toArray(String[]::new));
                members.put(id, jids);
            });
        }
        readFiles(
                names,
                sink,
                (id, group) -> sink.group(new ImportedGroup(
                        group.get("name").textOr(id),
                        "",
                        true,
                        Objects.requireNonNullElse(members.remove(id), List.of()),
                        null)));
        members.keySet().forEach(id -> sink.skipped("the members of the group " + id, "the input has no such group"));
    }

    private static @Nullable RecordHandler handler(ProsodyRecords records, String store) {
        if (store.startsWith(PEP_ITEMS_PREFIX)) {
            return (account, item) -> records.pepItem(account, store.substring(PEP_ITEMS_PREFIX.length()), item);
        }
        return switch (store) {
            case "roster" -> records::roster;
            case "blocklist" -> records::blockList;
            case "vcard", "vcard_muc" -> records::vCard;
            case "private" -> records::privateXml;
            case "pep" -> records::pepNodes;
            case "archive", "archive2" -> records::archivedMessage;
            case "archive_prefs", "archive2_prefs" -> records::archivePreferences;
            case "offline" -> records::offlineMessage;
            case "muc_log" -> records::roomMessage;
            default -> null;
        };
    }

    private void read(StoreDirectory store, ImportSink sink, RecordHandler handler)
            throws IOException, ConsoleException {
        readFiles(store, sink, (user, record) -> {
            if (!(Jid.parse(user + "@" + store.host()) instanceof BareJid owner)) {
                throw new IllegalArgumentException("the name of the file is not a valid address");
            }
            handler.accept(owner, record);
        });
    }

    private void readFiles(StoreDirectory store, ImportSink sink, FileHandler handler)
            throws IOException, ConsoleException {
        String kind = store.name().startsWith(PEP_ITEMS_PREFIX) ? "the PEP items" : "the store " + store.name();
        for (String name : entries(files, store.path())) {
            String path = store.path() + "/" + name;
            if (name.endsWith(".lidx")) {
                sink.leftOut("files", "*.lidx");
            } else if (name.endsWith(".dat") || name.endsWith(".list")) {
                readFile(path, kind, decode(name.substring(0, name.lastIndexOf('.'))), sink, handler);
            } else {
                sink.skipped(path, "it is not a Prosody data file, whose name would end with .dat or .list");
            }
        }
    }

    private void readFile(String path, String kind, String key, ImportSink sink, FileHandler handler)
            throws IOException, ConsoleException {
        try (LuaReader reader = new LuaReader(new ByteScanner(path, files.open(path)))) {
            LuaOrErlangValue next = reader.next();
            if (next == null && path.endsWith(".dat")) {
                sink.skipped(path, "the file is empty");
            }
            for (; next != null; next = reader.next()) {
                LuaOrErlangValue record = next;
                sink.consume(kind, () -> path + ", line " + reader.line(), record, () -> handler.accept(key, record));
            }
        }
    }
}
