// Says why a video does not play. The player may appear later, when its job ends.
const explain = async ({target: player}) => {
  if (!(player instanceof HTMLVideoElement)) return;
  const note = document.getElementById('unplayed');
  note.hidden = !player.error && player.videoWidth > 0; // some browsers play the audio of a video stream that they cannot decode
  if (note.hidden) return;
  const arrives = await fetch(player.src, {headers: {Range: 'bytes=0-0'}}).then(
    (reply) => reply.ok,
    () => false,
  );
  note.textContent =
    arrives && player.error?.code !== MediaError.MEDIA_ERR_NETWORK
      ? 'This browser cannot play this video. Download it, and open it with a player such as VLC.'
      : 'The video cannot be fetched now. Perhaps the machines that have it are off. Click Download to see why.';
};
for (const event of ['error', 'loadedmetadata']) document.addEventListener(event, explain, true);
for (const player of document.querySelectorAll('video')) if (player.error || player.readyState) explain({target: player});
