package org.trestle.protocol.xml;

/** A child node of an element. */
public sealed interface ElementContent permits Element, Text {}
