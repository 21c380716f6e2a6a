/** "plexo/home-assistant": shows kept values as Home Assistant entities, through MQTT discovery. */
export { announce } from "./announce.ts";
export type { Announcement, AnnouncementStats } from "./announcement.ts";
export type { AnnouncedType, AnnounceOptions, FieldOptions, FieldsOf } from "./options.ts";
