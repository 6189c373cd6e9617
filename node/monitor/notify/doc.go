// Package notify delivers alert messages to phones, chats, mailboxes and scripts.
//
// A Sender makes one attempt to deliver one message. The leader decides what to send and when to retry. It gives every message an id, so
// that receivers can drop duplicates. The channel's URL selects the kind of delivery:
//
//   - URLs of mail, ntfy, Slack, Discord, Telegram and similar services are handled by the shoutrrr library, one recipient at a time.
//   - PagerDuty and Opsgenie get one event for each alert, with a key by which its end resolves the incident.
//   - Teams has the library's URLs, but is sent by this package, because the library's cards show a task's output as Markdown.
//   - A group robot of DingTalk, WeCom or Feishu gets a text message in its own JSON, and its answer says whether it has accepted it.
//   - Any other HTTP or HTTPS URL is a webhook, which receives the message as JSON. Only the status of its answer counts.
//   - "job:…" submits a job that gets the message in environment variables.
//   - "ping:https://…" sends heartbeats to a watchdog service, which raises an alarm when they stop.
//
// A form keeps a message within the limit of its service, and keeps a task's output from becoming mentions or formatting.
//
// On failures:
//
//   - If the service refuses the message or does not respond within 10 seconds, Notify returns an error.
//   - If the service asks for a pause or answers 429, the error is a task.RetryLaterError.
//   - If a message reaches only some recipients, the error is a task.PartlyDeliveredError, and a retry by this Sender goes to the others alone.
//   - If the service redirects, Notify returns an error, because the message could be lost or reach a stranger.
//   - If a response or a library quotes the URL, its secret parts are removed from the error.
package notify
