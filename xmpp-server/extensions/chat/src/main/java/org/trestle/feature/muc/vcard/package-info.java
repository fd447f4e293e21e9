/**
 * MUC Avatars (XEP-0486): stores the vCard of a room and lets owners set it. May import {@code feature.muc} and the
 * packages that it imports.
 */
@NullMarked
package org.trestle.feature.muc.vcard;

import org.jspecify.annotations.NullMarked;
