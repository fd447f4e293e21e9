/**
 * Occupant IDs (XEP-0421), which identify occupants independently of their nicknames. Rooms add them to every stanza,
 * so this package imports no other room package.
 */
@NullMarked
package org.trestle.feature.muc.occupantid;

import org.jspecify.annotations.NullMarked;
