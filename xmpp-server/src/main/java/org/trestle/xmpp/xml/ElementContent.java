package org.trestle.xmpp.xml;

/** A child node of an element. */
public sealed interface ElementContent permits Element, Text {}
