// Package notify delivers alert messages to phones, chats, mailboxes and scripts.
//
// A Sender makes one attempt to deliver one message. The leader decides what to send and when to retry. It gives every message an id, so
// that receivers can drop duplicates. The channel's URL selects the kind of delivery:
//
//   - URLs of ntfy, Slack, Discord, Telegram, mail and similar services are handled by the shoutrrr library.
//   - Any other HTTP or HTTPS URL is a webhook, which receives the message as JSON.
//   - "job:…" submits a job that gets the message in environment variables.
//   - "ping:https://…" sends heartbeats to a watchdog service, which raises an alarm when they stop.
//
// On failures:
//
//   - If the service refuses the message or does not respond within 10 seconds, Notify returns an error.
//   - If the service redirects, Notify returns an error, because the message could be lost or reach a stranger.
//   - If a response or a library quotes the URL, its secret parts are removed from the error.
package notify
