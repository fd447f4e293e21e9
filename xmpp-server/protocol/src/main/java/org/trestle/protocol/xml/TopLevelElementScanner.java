package org.trestle.protocol.xml;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Scans one first-level element or stream header incrementally, and continues where it stopped when more bytes arrive.
 * All positions are relative to the start of the element, because the buffer can move between calls.
 */
final class TopLevelElementScanner {
    private static final byte[] CDATA = {'<', '!', '[', 'C', 'D', 'A', 'T', 'A', '['};
    private static final byte[] NO_CONTENT = new byte[0];

    private enum Inside {
        TEXT,
        TAG,
        CDATA
    }

    private XmlLimits limits;
    private final PrefixTracker prefixes;
    /** The temporary state for scanning the current element. Null between elements. */
    private @Nullable PooledScannerState workspace;

    private byte[] streamName = NO_CONTENT;
    private boolean emptyHeader;

    private Inside inside = Inside.TAG;
    private int at;
    /** The start of the tag that is being scanned. */
    private int tagFrom;

    private byte quote;
    private int contentFrom;
    private int contentTo;
    private boolean streamEnd;
    private @Nullable StartTag startTag;

    TopLevelElementScanner(XmlLimits limits) {
        this.limits = limits;
        this.prefixes = new PrefixTracker(limits);
    }

    void withLimits(XmlLimits limits) {
        this.limits = limits;
        if (workspace != null) {
            workspace.tag().withLimits(limits);
        }
        prefixes.withLimits(limits);
    }

    /** Whether scanning of the element has begun. */
    boolean started() {
        return at > 0;
    }

    /** Returns the number of bytes scanned, which is the element's length once it is complete. */
    int scanned() {
        return at;
    }

    boolean isStreamEnd() {
        return streamEnd;
    }

    boolean emptyHeader() {
        return emptyHeader;
    }

    /** Prepares for the next first-level element. */
    void reset() {
        inside = Inside.TAG;
        at = 0;
        tagFrom = 0;
        quote = 0;
        startTag = null;
        if (workspace != null) {
            workspace.release();
            workspace = null;
        }
        prefixes.leaveChild();
    }

    private PooledScannerState workspace() {
        if (workspace == null) {
            workspace = PooledScannerState.borrow(limits);
        }
        return workspace;
    }

    /** Scans to the end of the element or header, or to {@code stop}. Returns true if the end was reached. */
    boolean scan(byte[] in, int base, int stop, boolean child) {
        RawTag tag = workspace().tag();
        while (true) {
            if (inside == Inside.TAG) {
                if (!scanTag(in, base, stop)) {
                    return false;
                }
                tag.read(in, base + tagFrom, base + at);
                if (!child || tagDone(in, base)) {
                    return true;
                }
                inside = Inside.TEXT;
            } else if (inside == Inside.CDATA) {
                if (!scanCdata(in, base, stop)) {
                    return false;
                }
                inside = Inside.TEXT;
            } else if (!scanText(in, base, stop)) {
                return false;
            }
        }
    }

    /** Advances past the next unquoted {@code >}. */
    private boolean scanTag(byte[] in, int base, int stop) {
        int i = base + Math.max(at, tagFrom + 1);
        byte q = quote;
        while (i < stop) {
            byte b = in[i++];
            if (b == '<') {
                throw XmlViolationException.notWellFormed("a '<' inside a tag");
            }
            if (q == 0) {
                if (b == '>') {
                    at = i - base;
                    quote = 0;
                    return true;
                }
                q = b == '\'' || b == '"' ? b : 0;
            } else if (b == q) {
                q = 0;
            }
        }
        quote = q;
        at = i - base;
        return false;
    }

    /** Advances to the next tag or CDATA section. Returns false if more bytes are needed. */
    private boolean scanText(byte[] in, int base, int stop) {
        int i = CharacterDataScanner.text(in, base + at, stop);
        at = i - base;
        return i < stop && in[i] == '<' && scanMarkup(in, base, stop);
    }

    private boolean scanMarkup(byte[] in, int base, int stop) {
        int i = base + at;
        if (i + 1 >= stop) {
            return false;
        }
        byte next = in[i + 1];
        if (next == '?') {
            throw new XmlViolationException(Token.Rule.RESTRICTED_XML, "processing instructions are not allowed");
        }
        if (next != '!') {
            tagFrom = at;
            inside = Inside.TAG;
            return true;
        }
        for (int k = 2; k < CDATA.length; k++) {
            if (i + k >= stop) {
                return false;
            }
            if (in[i + k] != CDATA[k]) {
                throw k == 2
                        ? new XmlViolationException(
                                Token.Rule.RESTRICTED_XML, "comments and declarations are not allowed")
                        : XmlViolationException.notWellFormed("neither a tag nor a CDATA section");
            }
        }
        at += CDATA.length;
        inside = Inside.CDATA;
        return true;
    }

    private boolean scanCdata(byte[] in, int base, int stop) {
        int i = CharacterDataScanner.cdata(in, base + at, stop);
        boolean whole = CharacterDataScanner.isCdataEnd(in, i, stop);
        at = (whole ? i + CharacterDataScanner.CDATA_END : i) - base;
        return whole;
    }

    /** Processes the tag that was just read. Returns true if it ends the first-level element. */
    private boolean tagDone(byte[] in, int base) {
        RawTag tag = workspace().tag();
        OpenElementStack open = workspace().open();
        int level = open.size();
        if (tag.end) {
            return level == 0 ? streamEnd(in) : endTag(in, base, level);
        }
        if (level + (tag.empty ? 0 : 1) > limits.maxDepth()) {
            throw XmlViolationException.limit("elements are nested more than " + limits.maxDepth() + " levels deep");
        }
        count(in);
        prefixes.declare(tag, in, base, level);
        prefixes.check(tag, in, base, level > 0);
        if (level == 0) {
            startTag = tag(in, base);
            contentFrom = at;
            contentTo = at;
        } else if (level == 1) {
            workspace().firstTags().add(tagFrom, at);
        }
        if (tag.empty) {
            prefixes.leave(level);
            return level == 0;
        }
        open.push(tag.nameFrom - base, tag.nameTo - base);
        return false;
    }

    private void count(byte[] in) {
        RawTag tag = workspace().tag();
        DistinctNameLimiter names = workspace().names();
        names.add(in, tag.nameFrom, tag.nameTo, limits.maxNames());
        for (int i = 0; i < tag.attributes; i++) {
            names.add(in, tag.names[i], tag.nameEnds[i], limits.maxNames());
        }
    }

    private boolean endTag(byte[] in, int base, int level) {
        RawTag tag = workspace().tag();
        if (!workspace().open().popIf(in, base, tag.nameFrom, tag.nameTo)) {
            throw XmlViolationException.notWellFormed("an end tag does not match its start tag");
        }
        if (level == 1) {
            contentTo = tagFrom;
            return true;
        }
        prefixes.leave(level - 1);
        return false;
    }

    private boolean streamEnd(byte[] in) {
        RawTag tag = workspace().tag();
        if (!Arrays.equals(in, tag.nameFrom, tag.nameTo, streamName, 0, streamName.length)) {
            throw XmlViolationException.notWellFormed("an end tag does not match the stream header");
        }
        streamEnd = true;
        return true;
    }

    /** Returns the stream header, which must have been scanned completely. */
    StartTag header(byte[] in, int base) {
        RawTag tag = workspace().tag();
        if (tag.end) {
            throw XmlViolationException.notWellFormed("an end tag before the stream header");
        }
        prefixes.declare(tag, in, base, -1);
        prefixes.check(tag, in, base, false);
        streamName = Arrays.copyOfRange(in, tag.nameFrom, tag.nameTo);
        emptyHeader = tag.empty;
        return tag(in, base);
    }

    private StartTag tag(byte[] in, int base) {
        RawTag tag = workspace().tag();
        String defaultNamespace = prefixes.namespace(in, base, 0, 0);
        String namespace = tag.colon < 0 ? defaultNamespace : prefixes.namespace(in, base, tag.nameFrom, tag.colon);
        List<Attribute> attributes = new ArrayList<>(tag.attributes);
        for (int i = 0; i < tag.attributes; i++) {
            if (!tag.isDeclaration(i)) {
                String of = tag.colons[i] < 0 ? "" : prefixes.namespace(in, base, tag.names[i], tag.colons[i]);
                attributes.add(new Attribute(of, tag.local(i), tag.value(i)));
            }
        }
        return new StartTag(namespace, tag.local(), attributes, defaultNamespace);
    }

    /** Returns the first-level element, which must have been scanned completely. */
    Token.Child child(byte[] in, int base) {
        StartTag start = Objects.requireNonNull(startTag);
        if (contentTo == contentFrom) {
            return new Token.Child(start, NO_CONTENT, false);
        }
        List<PrefixTracker.Declaration> needed = prefixes.needed();
        byte[] content = needed.isEmpty()
                ? Arrays.copyOfRange(in, base + contentFrom, base + contentTo)
                : workspace()
                        .firstTags()
                        .redeclare(
                                in,
                                base,
                                contentFrom,
                                contentTo,
                                needed,
                                workspace().tag(),
                                limits.maxBytes());
        return new Token.Child(start, content, prefixes.declaresContentNamespace());
    }
}
