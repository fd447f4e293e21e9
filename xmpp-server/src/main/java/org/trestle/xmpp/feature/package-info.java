/**
 * The interfaces that a feature (a XEP) implements and uses, and the dispatch of requests to the server or to an
 * account. A feature is one package below this one and one line in the server's list; features never import each other.
 * This package imports {@code route} and the packages below it.
 */
@NullMarked
package org.trestle.xmpp.feature;

import org.jspecify.annotations.NullMarked;
