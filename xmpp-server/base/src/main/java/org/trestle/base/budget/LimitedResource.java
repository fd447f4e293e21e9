package org.trestle.base.budget;

import java.util.Locale;

/** Every resource that has a node-wide {@link ResourceBudget}. {@code docs/reference/limits.md} is generated from this list. */
public enum LimitedResource {
    // Budgets for the replicated state and for rooms.
    STATE(Unit.BYTES, "the replicated state", "remove data that is not needed, or " + Remedy.MORE_HEAP),
    STATE_MESSAGES(
            Unit.BYTES, "offline messages", "wait for the recipients to log in, delete them, or " + Remedy.MORE_HEAP),
    OFFLINE_ANONYMOUS(
            Unit.BYTES,
            "offline messages of anonymous users and guests",
            "wait for the recipients to log in, or " + Remedy.MORE_HEAP),
    STATE_ACCOUNT_DATA(Unit.BYTES, "rosters and block lists", Remedy.FEWER_ACCOUNTS),
    STATE_SESSIONS(Unit.BYTES, "the session directory", Remedy.MORE_HEAP),
    STATE_ACCOUNTS(Unit.BYTES, "accounts and guests", Remedy.FEWER_ACCOUNTS),
    STATE_SETTINGS(Unit.BYTES, "settings and secrets", "remove settings that are not needed, or " + Remedy.MORE_HEAP),
    STATE_ROOMS(Unit.BYTES, "rooms", Remedy.FEWER_ROOMS),
    ROOMS_ANONYMOUS(Unit.BYTES, "room state of anonymous users and guests", Remedy.FEWER_ROOMS),
    ROOMS_MEETINGS(Unit.BYTES, "the rooms of Jitsi meetings", Remedy.FEWER_ROOMS),
    ROOMS_ACCOUNTS(Unit.BYTES, "room state of accounts", Remedy.FEWER_ROOMS),
    ROOMS_RESERVED(Unit.BYTES, "room state of call bridges and Jitsi services", Remedy.FEWER_ROOMS),
    ROOM_REQUESTS(
            Unit.BYTES,
            "requests to rooms that await a commit",
            "check the disks and the network of the nodes, or " + Remedy.MORE_HEAP),

    // Budgets for client sessions and stanza routing.
    SESSION_MEMORY(Unit.BYTES, "the queues and state of sessions", Remedy.SLOW_CLIENTS),
    SESSION_OUTPUT(Unit.BYTES, "output that clients have not read", Remedy.SLOW_CLIENTS),
    SESSION_REPLICAS(Unit.BYTES, "the replicas of sessions", Remedy.MORE_HEAP),
    ROUTING_QUEUES(
            Unit.BYTES,
            "stanzas that await delivery or a failover",
            "connect missing call bridges, or " + Remedy.MORE_HEAP),
    PRESENCE_TRACKING(Unit.BYTES, "tracking which sessions have seen whose presence", Remedy.MORE_HEAP),
    PUBSUB_REQUESTS(
            Unit.BYTES,
            "PEP, vCard and publish-subscribe requests that await the store",
            "check the disks of the nodes, or " + Remedy.MORE_HEAP),
    BUS_FRAMES(
            Unit.BYTES,
            "stanzas in flight to other nodes",
            "check the network between the nodes, or " + Remedy.MORE_HEAP),

    // Budgets for the store.
    STORE(
            Unit.BYTES,
            "the store on disk",
            "free disk space, or raise the total or shorten the retention with \"xmpp store limits\""),
    STORE_READS(Unit.BYTES, "data that requests have loaded from the store", Remedy.MORE_HEAP),
    ROOM_ARCHIVE_QUERIES(
            Unit.BYTES,
            "queries that await the archives of rooms",
            "check the disks of the nodes, or " + Remedy.MORE_HEAP),

    // Budgets for federation with other XMPP servers.
    FEDERATION_QUEUES(
            Unit.BYTES,
            "stanzas and presence for other servers",
            "find the slow servers with \"xmpp federation links\", or " + Remedy.MORE_HEAP),
    FEDERATION_LINKS(
            Unit.COUNT,
            "links to other servers",
            "check \"xmpp federation links\", and raise the limit with \"xmpp federation limit links <value>\""),

    // Budgets for HTTP, TURN and connections that have not logged in yet.
    INPUT_BUFFERS(Unit.BYTES, "incomplete input and BOSH sessions", Remedy.HOSTILE_PEERS),
    UNREAD_RESPONSES(Unit.BYTES, "unread HTTP responses and unread output before login", Remedy.HOSTILE_PEERS),
    HTTP_CONNECTIONS(Unit.COUNT, "HTTP connections", Remedy.HOSTILE_PEERS),
    TURN_CONNECTIONS(
            Unit.COUNT, "TURN connections", "raise trestle.turn.limits.connections, or " + Remedy.HOSTILE_PEERS),
    TURN_BUFFERS(Unit.BYTES, "the buffers of TURN connections", Remedy.HOSTILE_PEERS),
    TURN_ALLOCATIONS(Unit.COUNT, "TURN allocations", "raise trestle.turn.quotas.allocations, or run more relays"),

    // Budgets for file uploads and transfers.
    UPLOAD_STORAGE(
            Unit.BYTES,
            "uploaded files",
            "raise the total quota or keep files for fewer days with \"xmpp upload limits\""),
    FILE_TRANSFERS(Unit.COUNT, "uploads and downloads in progress", Remedy.HOSTILE_PEERS),
    SOCKS_CONNECTIONS(Unit.COUNT, "connections to the SOCKS5 proxy", Remedy.HOSTILE_PEERS),

    // Budgets for connections and admission control.
    HANDSHAKES(
            Unit.COUNT,
            "logins in progress",
            "spread the clients over more nodes or processors; refused clients retry"),
    PENDING_CONNECTIONS(
            Unit.COUNT,
            "connections that have not logged in",
            "block the source of the connections, or " + Remedy.MORE_HEAP),
    SESSIONS(Unit.COUNT, "client sessions", "spread the clients over more nodes, or " + Remedy.MORE_HEAP),
    ROOM_JOINS(
            Unit.BYTES,
            "requests to join rooms",
            "keep rooms smaller or give the nodes more processors; refused clients retry"),
    ;

    /** What a budget counts. */
    public enum Unit {
        BYTES,
        COUNT
    }

    /** Advice for operators that applies to several resources. */
    private static final class Remedy {
        static final String MORE_HEAP =
                "give the nodes a larger heap (-Xmx in TRESTLE_JAVA_OPTS) and restart them one at a time";
        static final String SLOW_CLIENTS =
                "look for clients that flood others or do not read with \"xmpp sessions\", or " + MORE_HEAP;
        static final String HOSTILE_PEERS = "block the responsible addresses in a firewall, or " + MORE_HEAP;
        static final String FEWER_ACCOUNTS = "delete unused accounts, or " + MORE_HEAP;
        static final String FEWER_ROOMS =
                "find the largest rooms with \"xmpp room list\" and destroy those that are not needed, or " + MORE_HEAP;
    }

    private final Unit unit;
    private final String description;
    private final String remedy;

    LimitedResource(Unit unit, String description, String remedy) {
        this.unit = unit;
        this.description = description;
        this.remedy = remedy;
    }

    /**
     * Returns the value of the {@code budget} tag in metrics. The value must not change after it has been published in
     * a release.
     */
    public String id() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns the heap that this budget may hold on this node; see {@link HeapPlan}. */
    public long heapBytes() {
        return HeapPlan.OF_THIS_NODE.bytes(this);
    }

    public Unit unit() {
        return unit;
    }

    /** Returns a noun phrase that completes "the budget for ...". */
    public String description() {
        return description;
    }

    /** Returns what an operator should do when the budget is exhausted. Commands are in double quotes. */
    public String remedy() {
        return remedy;
    }
}
