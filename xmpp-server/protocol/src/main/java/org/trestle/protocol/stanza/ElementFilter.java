package org.trestle.protocol.stanza;

import java.io.ByteArrayOutputStream;
import java.util.List;
import java.util.function.Predicate;
import org.trestle.protocol.xml.Element;

/**
 * Finds or removes elements at any depth of a stanza. The condition is applied to parsed elements, so prefixes,
 * character references and CDATA sections make no difference. The content is parsed only if a quick scan finds one of
 * the names.
 *
 * @param names the local names of the elements that can match, in ASCII
 * @param condition decides whether an element with one of these names matches
 */
public record ElementFilter(List<String> names, Predicate<Element> condition) {
    public boolean isIn(Payload content) {
        return mayMatch(content) && anyMatches(content.elements());
    }

    /** Whether this element or one of its descendants matches. */
    public boolean isIn(Element element) {
        return anyMatches(List.of(element));
    }

    /** Returns the content without the matching elements. The other bytes are kept, so the content never grows. */
    public Payload removeFrom(Payload content) {
        if (!isIn(content)) {
            return content;
        }
        byte[] xml = content.bytes();
        ByteArrayOutputStream kept = new ByteArrayOutputStream(xml.length);
        int copied = copyUnmatched(content.elements(), new TagScanner(xml), xml, 0, kept);
        kept.write(xml, copied, xml.length - copied);
        return Payload.of(kept.toByteArray());
    }

    /**
     * Copies {@code xml} to {@code kept} and leaves out the matching elements. To find their byte offsets, it walks the
     * parsed elements and the raw tags in parallel. Returns the offset up to which {@code xml} has been processed; the
     * caller copies the bytes after it.
     */
    private int copyUnmatched(
            List<Element> elements, TagScanner tags, byte[] xml, int from, ByteArrayOutputStream kept) {
        int copied = from;
        for (Element element : elements) {
            tags.nextStartTag();
            if (matches(element)) {
                int start = tags.tagStart();
                kept.write(xml, copied, start - copied);
                if (start > 0 && xml[start - 1] == ']') {
                    kept.write(' '); // Insert a space, so that the joined text cannot form the illegal "]]>".
                }
                copied = tags.skipElement();
            } else {
                copied = copyUnmatched(element.children(), tags, xml, copied, kept);
            }
        }
        return copied;
    }

    private boolean mayMatch(Payload content) {
        TagScanner tags = new TagScanner(content.bytes());
        while (tags.nextStartTag()) {
            for (int i = 0; i < names.size(); i++) {
                if (tags.hasName(names.get(i))) {
                    return true;
                }
            }
        }
        return false;
    }

    private boolean anyMatches(List<Element> elements) {
        for (Element element : elements) {
            if (matches(element) || anyMatches(element.children())) {
                return true;
            }
        }
        return false;
    }

    private boolean matches(Element element) {
        return names.contains(element.name()) && condition.test(element);
    }
}
