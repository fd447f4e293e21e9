/**
 * Result Set Management (XEP-0059), which any feature can use to page a list. This package imports only xml and
 * stanza.
 */
@NullMarked
package org.trestle.protocol.rsm;

import org.jspecify.annotations.NullMarked;
